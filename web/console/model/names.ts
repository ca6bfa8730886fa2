import { showId } from '../../../shared/id.ts'

/** Every form of an ID that a filter should find. */
export function idForms(id: number): string[] {
  return [String(id), showId(id)].flatMap((form) => [`#${form}`, `id=${form}`])
}
