// @ts-check

/** Rolldown's checks for every bundle. Its timing report appears whenever a build takes a few seconds, as any does on a busy machine. */
export const checks = { bundlerTimings: false }
