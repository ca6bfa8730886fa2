/** The middle value; NaN of none. */
export function median(values: readonly number[]): number {
  return percentile(values, 50)
}

/** The value that `rank` percent of the values are below; NaN of none. */
export function percentile(values: readonly number[], rank: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor((sorted.length * rank) / 100)] ?? Number.NaN
}

/** The median ratio of figures that were measured in pairs, with its 95 % confidence interval (by ranks): `1.02x, 0.99 to 1.04`. */
export function pairedRatio(ours: readonly number[], theirs: readonly number[]): string {
  const ratios = ours.map((own, at) => own / (theirs[at] ?? Number.NaN)).toSorted((a, b) => a - b)
  const outside = Math.max(0, Math.floor((ratios.length - 1.96 * Math.sqrt(ratios.length)) / 2))
  return `${median(ratios).toFixed(2)}x, ${ratios[outside]?.toFixed(2)} to ${ratios.at(-1 - outside)?.toFixed(2)}`
}
