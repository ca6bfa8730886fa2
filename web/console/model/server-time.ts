import { useSession } from './session.ts'

/** The server's time at the last sample, or the browser's without one. It is for display, never for a cutoff. */
export function useServerTimeMs(): number {
  const microseconds = useSession().sampler.fields.value.get('server_time_usec')
  return microseconds === undefined ? Date.now() : Number(microseconds) / 1000
}
