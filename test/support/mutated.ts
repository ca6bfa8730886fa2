/** A mutant's change to one source file. */
export interface Edit {
  readonly name: string
  readonly file: string
  readonly search: string
  readonly replace: string
}

/** Applies an edit to the code of its file. @throws Error The code does not have the text exactly once. */
export function mutated(code: string, { name, file, search, replace }: Edit): string {
  const pieces = code.split(search)
  if (pieces.length !== 2) {
    throw new Error(`'${name}': ${file} has '${search}' ${pieces.length - 1} times instead of once`)
  }
  return pieces.join(replace)
}
