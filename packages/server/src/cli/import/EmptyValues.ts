/**
 * Refuses an export of etcd that has no value at all. One that was made with --keys-only looks like that, and its empty
 * values would keep a later import from storing the real ones. Its records wait until a value shows that it is whole.
 */
import { Effect } from "effect"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import type { ImportRecord } from "./Records.ts"

type Records = ReadonlyArray<ImportRecord>

/** An export whose first so many values are empty is refused at once. */
const maxWaiting = 100_000

export class EmptyValues {
  /** Null once records pass. */
  #waiting: Array<ImportRecord> | null

  constructor(allowEmpty: boolean) {
    this.#waiting = allowEmpty ? null : []
  }

  /** The records that can be imported by now. */
  pass(records: Records): Effect.Effect<Records, CommandFailed> {
    const waiting = this.#waiting
    if (waiting === null) return Effect.succeed(records)
    if (records.some(({ format, value }) => format !== "etcd" || value.length > 0)) {
      this.#waiting = null
      return Effect.succeed([...waiting, ...records])
    }
    for (const record of records) waiting.push(record)
    return waiting.length > maxWaiting ? Effect.as(this.end(), []) : Effect.succeed([])
  }

  end(): Effect.Effect<void, CommandFailed> {
    return this.#waiting === null || this.#waiting.length === 0 ? Effect.void : Effect.fail(misused(
      "all values of this export are empty. If it was made with --keys-only, export again without that. If they are " +
        "meant to be empty, add --allow-empty"
    ))
  }
}
