/** A past in which checkpoint n is the same in every process, so that a test knows every revision after a crash. */
import type { Key } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { crc32 } from "node:zlib"

/** A pseudo-random number below `below`, determined by the step and the purpose. */
const drawn = (below: number, step: number, purpose: string): number => crc32(`${purpose} ${step}`) % below

const valueOf = (step: number, purpose: string): string | Uint8Array | null => {
  const kind = drawn(5, step, purpose)
  return kind === 0 ? null : kind === 1 ? new Uint8Array(1500).fill(step) : `value ${step}`
}

/** The history is cut with each checkpoint whose number is a multiple of this. */
export const cutsEvery = 7

/** The changes up to the next checkpoint. */
export const addStep = (script: PastScript, step: number): void => {
  for (let i = drawn(4, step, "writes"); i >= 0; i--) {
    const key = `key${drawn(5, step, `key ${i}`)}` as Key
    // A key that is absent cannot be deleted.
    const value = valueOf(step, `value ${i}`) ?? (script.entryAt(key, script.revision) === null ? "again" : null)
    script.write({ [key]: value, other: `${step}` })
  }
  if (step % cutsEvery === 0) script.compactRevision = Math.max(script.compactRevision, script.revision - 20)
}

/** The script after this many steps. */
export const scriptAfter = (steps: number): PastScript => {
  const script = new PastScript()
  for (let step = 1; step <= steps; step++) {
    addStep(script, step)
    script.checkpoint()
  }
  return script
}
