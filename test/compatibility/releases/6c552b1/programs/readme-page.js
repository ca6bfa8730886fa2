  import { connect } from '/client/client.js'

  const show = ({ data }) =>
    document.body.append(data.text, document.createElement('br'))
  const status = (text) => (document.querySelector('output').value = text)

  const client = connect('/respcast', { authorize: '/token' })
  client.subscribe('user:ann', show, { from: { last: 10 }, on: { status } })
