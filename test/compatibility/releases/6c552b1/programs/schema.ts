import * as v from 'valibot'

const schema = v.object({ text: v.string() })

client.subscribe('room:7', ({ data }) => show(data.text), { schema })
