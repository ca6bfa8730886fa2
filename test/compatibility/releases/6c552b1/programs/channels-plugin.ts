import type { channels } from './channels.ts'

declare module 'respcast' {
  interface Register {
    channels: typeof channels
  }
}
