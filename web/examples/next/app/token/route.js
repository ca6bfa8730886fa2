import { mint } from '../backend.js'

export async function POST() {
  const token = await mint({ sub: 'visitor', subscribe: ['poll'] })
  return new Response(token, { headers: { 'Cache-Control': 'no-store' } })
}
