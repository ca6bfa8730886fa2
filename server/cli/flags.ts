/** Reports whether a switch is given. After `--`, it would be an ordinary argument. */
export function hasSwitch(args: readonly string[], name: string): boolean {
  return args.find((arg) => arg === name || arg === '--') === name
}

/** Turns `--flag=value` into two arguments, for commands whose flags all take one value. A value may itself look like a flag. */
export function separateValues(args: readonly string[]): string[] {
  let isValue = false
  return args.flatMap((arg) => {
    const joined = isValue ? null : /^(--[^=]+)=(.*)$/s.exec(arg)
    isValue = !isValue && joined === null && arg.startsWith('--')
    return joined?.slice(1) ?? [arg]
  })
}
