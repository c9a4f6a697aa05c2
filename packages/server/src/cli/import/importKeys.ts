/** Imports an export of distkv, Consul or etcd into a running cluster. */
import { indexRoot } from "@distkv/core/internal"
import { Effect } from "effect"
import { connect } from "../Connection.ts"
import { type CommandFailed, PartlyDone } from "../ExitStatus.ts"
import type { EndpointFlags } from "../Flags.ts"
import { notice } from "../Notices.ts"
import { describeSteps, withProgress } from "../Progress.ts"
import { canReadTwice, nameInput } from "../streams/Input.ts"
import { BatchWriter, type StoreError, type WriteFlags } from "./BatchWriter.ts"
import { EmptyValues } from "./EmptyValues.ts"
import { OwnRecords } from "./OwnRecords.ts"
import { type ReadFlags, readRecords } from "./readRecords.ts"
import type { ImportRecord } from "./Records.ts"
import { countKeys, type ReportFlags, Tally } from "./Tally.ts"

interface ImportFlags extends ReadFlags, WriteFlags, ReportFlags {
  readonly endpoints: EndpointFlags
  /** The prefixes below which all keys are the user's. */
  readonly include: ReadonlyArray<string>
}

/** Counts the records that are skipped, and returns the others. */
const selectRecords = (
  records: ReadonlyArray<ImportRecord>,
  { include, withTtl }: ImportFlags,
  own: OwnRecords,
  tally: Tally
): ReadonlyArray<ImportRecord> =>
  records.filter((record) => {
    const { format, isLeased, key, leftMs, value } = record
    const mayBeOwn = format === "distkv" && !include.some((prefix) => key.startsWith(prefix))
    const found = mayBeOwn || key.startsWith(indexRoot) ? own.find(key, value) : undefined
    if (found !== undefined) tally.skipOwn(found)
    else if (isLeased) tally.skips.lease++
    else if (leftMs === 0 || (leftMs !== null && !withTtl)) tally.skips.ttl++
    else {
      tally.noteLosses(record)
      return true
    }
    return false
  })

/** Reads a whole file. Returns the number of its records, and the largest one that is not skipped. */
const checkFile = Effect.fnUntraced(function*(flags: ImportFlags, own: OwnRecords, show: (line: string) => void) {
  const found: { total: number; largest?: ImportRecord } = { total: 0 }
  const tally = new Tally()
  yield* readRecords(flags, (records) =>
    Effect.sync(() => {
      for (const record of selectRecords(records, flags, own, tally)) {
        if (record.value.length > (found.largest?.value.length ?? -1)) found.largest = record
      }
      found.total += records.length
      show(describeSteps("checked", found.total, "key", false))
    }))
  return found
})

const describeProgress = (done: number, total: number | undefined, waitsFor: string | undefined): string =>
  describeSteps("compared", done, "key", false) +
  (total === undefined ? "" : ` of ${total.toLocaleString("en-US")}`) +
  (waitsFor === undefined ? "" : `; waiting for ${waitsFor === "Overloaded" ? "the overloaded cluster" : "a leader"}`)

const explainStop = (failure: CommandFailed | StoreError, { mayHaveStoredMore, stored }: Tally): PartlyDone => {
  const progress = stored === 0 && !mayHaveStoredMore
    ? "Nothing was stored"
    : `${mayHaveStoredMore ? "At least " : ""}${countKeys(stored)} ${stored === 1 ? "was" : "were"} already stored; ` +
      "run the import again to store the rest"
  const earlier = stored > 0 ? "stored" : mayHaveStoredMore ? "unknown" : "no"
  return new PartlyDone({ failure, progress, counts: { stored }, earlier })
}

export const importKeys = Effect.fnUntraced(function*(flags: ImportFlags) {
  const { dryRun, file, json } = flags
  const store = yield* connect(flags.endpoints)
  const [own, tally] = [new OwnRecords(), new Tally()]
  const { isPartial } = yield* withProgress({ isLogged: !json }, (show) =>
    Effect.gen(function*() {
      const checked = canReadTwice(file) ? yield* checkFile(flags, own, show) : undefined
      const report = (waitsFor?: string): void => show(describeProgress(tally.total, checked?.total, waitsFor))
      const writer = new BatchWriter(store, flags, tally, report)
      if (checked?.largest !== undefined && !dryRun) yield* writer.check(checked.largest)
      const empty = new EmptyValues(flags.allowEmpty)
      const add = (records: ReadonlyArray<ImportRecord>) => writer.add(selectRecords(records, flags, own, tally))
      const read = yield* readRecords(flags, (records) => Effect.flatMap(empty.pass(records), add))
      yield* empty.end()
      yield* writer.flush()
      return read
    })).pipe(Effect.mapError((failure) => dryRun ? failure : explainStop(failure, tally)))
  yield* tally.print(flags)
  if (tally.total === 0) yield* notice(`${nameInput(file)} has no keys`)
  if (isPartial) yield* notice(`${nameInput(file)} has only the first keys of etcd's range: export it without --limit`)
})
