import type { RawWebSocket } from './resp-client.ts'

/** More pages than 4,096 connections of a proxy can carry. */
export const CROWD = 2_300

const AT_ONCE = 50

/** Opens {@link CROWD} WebSockets, each logged in as a user of its own and subscribed to `news`. */
export async function openCrowd(
  connect: (subject: string) => Promise<RawWebSocket>,
): Promise<RawWebSocket[]> {
  const pages: RawWebSocket[] = []
  const open = async (subject: string): Promise<RawWebSocket> => {
    const page = await connect(subject)
    await page.takeAccepted(`jwt:${subject}`)
    await page.subscribe('news')
    return page
  }
  while (pages.length < CROWD) {
    const batch = Array.from({ length: AT_ONCE }, (_, at) => open(`${pages.length + at}`))
    pages.push(...(await Promise.all(batch)))
  }
  return pages
}
