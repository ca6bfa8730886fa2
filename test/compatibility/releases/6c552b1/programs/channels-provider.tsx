import type { ReactNode } from 'react'
import { RespcastProvider } from 'respcast/react'
import type { channels } from './channels.ts'

declare module 'respcast/react' {
  interface Register {
    channels: typeof channels
  }
}

interface Props {
  userId: string | null
  children: ReactNode
}

export function Live({ userId, children }: Props) {
  return (
    <RespcastProvider url="/respcast" authorize="/api/token" user={userId}>
      {children}
    </RespcastProvider>
  )
}
