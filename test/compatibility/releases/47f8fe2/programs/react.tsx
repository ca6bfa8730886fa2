import { RespcastProvider, useChannel } from 'respcast/react'

root.render(<RespcastProvider client={client}><Latest /></RespcastProvider>)

function Latest() {
  const { value } = useChannel('room:7', { codec: 'text' })
  return <Lines lines={value ? [value.data] : []} />
}
