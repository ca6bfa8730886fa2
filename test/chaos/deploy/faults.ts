import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Dice } from '../../support/model/dice.ts'
import { PATIENCE_MS, type Deployment } from './deployment.ts'

const SNAPSHOT = 'history.snapshot'
const MAX_BACKUPS = 4

/** The things that a fault works with. */
export interface Scene {
  readonly deployment: Deployment
  readonly dice: Dice
  /** Copies of `dir` after clean stops, oldest first. */
  readonly backups: string[]
  /** The duration of the first start. */
  readonly startMs: number
}

/** The ways to end a server. Each leaves it stopped, and returns false if it missed the moment that it aims at. */
export const FAULTS = {
  clean: ({ deployment }) => deployment.stop(),

  async backup({ deployment, backups }) {
    await deployment.stop()
    const backup = mkdtempSync(join(deployment.home, 'backup-'))
    copy(deployment.dir, backup)
    if (backups.push(backup) > MAX_BACKUPS) rmSync(backups.shift() as string, { recursive: true })
  },

  kill: ({ deployment }) => deployment.child.kill(),

  async 'kill-stop'({ deployment: { child }, dice }) {
    await Promise.race([child.kill('SIGTERM'), sleep(dice.below(100))])
    await child.kill()
    return child.exitCode === null
  },

  async 'kill-save'(scene) {
    const isSaving = watchFor(scene, `${SNAPSHOT}.tmp-`)
    void scene.deployment.child.kill('SIGTERM')
    await killWhen(scene, isSaving)
    return isSaving()
  },

  async 'kill-load'(scene) {
    const { child, dir } = scene.deployment
    await scene.deployment.stop()
    const isLocked = watchFor(scene, 'respcast.lock.')
    child.spawn()
    await killWhen(scene, isLocked)
    return isLocked() && existsSync(join(dir, SNAPSHOT))
  },

  /** Up to the time at which pages reconnect. */
  async 'kill-start'({ deployment, dice, startMs }) {
    await deployment.stop()
    deployment.child.spawn()
    await sleep(dice.unit() * (startMs + 1000))
    await deployment.child.kill()
  },

  async 'old-file'(scene) {
    const backup = await endForRestore(scene)
    if (backup) copy(join(backup, SNAPSHOT), join(scene.deployment.dir, SNAPSHOT))
    return backup !== undefined
  },

  async 'old-dir'(scene) {
    const { dir } = scene.deployment
    const backup = await endForRestore(scene)
    if (!backup) return false
    // A restore replaces the folder, empties it first, or copies over it.
    const removed = scene.dice.pick([['.'], readdirSync(dir), []])
    for (const name of removed) rmSync(join(dir, name), { recursive: true })
    copy(backup, dir)
    return true
  },
} satisfies Record<string, (scene: Scene) => Promise<boolean | void>>

/** A key of {@link FAULTS}. */
export type Fault = keyof typeof FAULTS

/** Reports whether a fault must lose nothing. */
export function isClean(fault: Fault): boolean {
  return fault === 'clean' || fault === 'backup'
}

/** Returns a backup, and then rounds of all faults in random order. */
export function crashPlan(restarts: number, dice: Dice): Fault[] {
  const plan: Fault[] = ['backup']
  const round: Fault[] = []
  while (plan.length < restarts) {
    if (round.length === 0) round.push(...(Object.keys(FAULTS) as Fault[]))
    plan.push(...round.splice(dice.below(round.length), 1))
  }
  return plan
}

function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, preserveTimestamps: true })
}

/** @returns A backup, if there is one. */
async function endForRestore({ deployment, dice, backups }: Scene): Promise<string | undefined> {
  await (dice.oneIn(2) ? deployment.stop() : deployment.child.kill())
  return dice.pick(backups)
}

/** Returns a check for a file of `dir` that has a prefix, and does not exist yet. */
function watchFor({ deployment: { dir } }: Scene, prefix: string): () => boolean {
  const known = new Set(readdirSync(dir))
  return () => readdirSync(dir).some((name) => name.startsWith(prefix) && !known.has(name))
}

async function killWhen(
  { deployment: { child }, dice }: Scene,
  isDue: () => boolean,
): Promise<void> {
  const deadlineMs = performance.now() + PATIENCE_MS
  while (child.isAlive && !isDue() && performance.now() < deadlineMs) await sleep(1)
  await sleep(dice.below(80))
  await child.kill()
}
