/**
 * Counts the age of a restored state against its times to live, as downtime. A state has its wall time in the leader's
 * note (`Downtime.ts`).
 */
import { Effect } from "effect"
import { StorageFailed } from "../../DistKvError.ts"
import type { Command } from "../../domain/Command.ts"
import type { Term } from "../../domain/Position.ts"
import { StateStore } from "../../ports/StateStore.ts"
import { decodeExpiryRow, isOfTimedKey } from "../../store/expiry/ExpiryRows.ts"
import { Fingerprint } from "../../store/tables/Fingerprint.ts"
import { Leases } from "../../store/tables/Leases.ts"
import { readNote, toNoteCommands } from "../notes/Notes.ts"
import { toStoreTime } from "./Downtime.ts"

export interface Aging {
  /** The keys with a time to live. */
  readonly timedKeys: number
  /** How many of them have ended; null if the age is not counted. */
  readonly endedKeys: number | null
}

const countKeys = (rows: Iterable<Uint8Array>, ms: number | null): Aging => {
  let [timedKeys, ended] = [0, 0]
  for (const row of rows) {
    const expiring = isOfTimedKey(row) ? decodeExpiryRow(row) : "another row"
    if (typeof expiring === "string") continue
    timedKeys++
    if (ms !== null && expiring.until <= ms) ended++
  }
  return { timedKeys, endedKeys: ms === null ? null : ended }
}

/**
 * `old` are the leases of the snapshot that the state store was just filled from. The commands begin the new cluster's
 * log. They keep the note, so that the time until its first start counts too. Without `wallMs`, nothing counts.
 */
export const countAge = Effect.fnUntraced(function*(
  old: Leases,
  term: Term,
  wallMs: number | null
): Effect.fn.Return<Aging & { readonly commands: ReadonlyArray<Command> }, StorageFailed, StateStore> {
  const state = yield* StateStore
  const ms = wallMs === null ? null : toStoreTime(old, wallMs)
  const aging = yield* Effect.try({
    try: () => countKeys(state.sessionsUnsafe(), ms),
    catch: (cause) => new StorageFailed({ message: "the restored state cannot be read", cause })
  })
  if (ms === null || aging.timedKeys === 0) return { ...aging, commands: [] }
  const [, ...time] = readNote(old, "clock")!
  const note = toNoteCommands(new Leases(new Fingerprint()), "clock", [term, ...time])
  return { ...aging, commands: [...note, { _tag: "AdvanceClock", term, ms, most: 0 }] }
})
