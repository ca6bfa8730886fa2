import type { ReactNode } from 'react'
import { RespcastProvider } from 'respcast/react'

type Props = { userId: string | null; children: ReactNode }

export function Layout({ userId, children }: Props) {
  return (
    <RespcastProvider url="/respcast" authorize="/api/token" user={userId}>
      {children}
    </RespcastProvider>
  )
}
