import { RespcastProvider, useChannel } from 'respcast/react'

function Latest() {
  const { value } = useChannel('chat:7')
  return <p>{value?.data}</p>
}

root.render(
  <RespcastProvider client={client}>
    <Latest />
  </RespcastProvider>,
)
