import { RespcastProvider, useChannel, useConnection, useRespcast } from 'respcast/react'

root.render(
  <RespcastProvider client={client}>
    <Room name="room:7" />
  </RespcastProvider>,
)

function Room({ name }: { name: string }) {
  const { status, value, denial } = useChannel(name, {
    codec: 'text',
    initial: [] as string[],
    reduce: (lines, { data }) => [...lines, data].slice(-100),
    onGap: () => reload(name),
  })
  return status === 'denied' ? <p>{denial?.message}</p> : <Lines lines={value} />
}
