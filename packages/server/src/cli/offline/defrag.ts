/** Shrinks the state's file of a stopped node. */
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Effect } from "effect"
import { failed } from "../ExitStatus.ts"
import { printJson, printLine } from "../Output.ts"
import { checkExists } from "./directories.ts"

interface Flags {
  readonly dataDir: string
  readonly markFile: string | undefined
  readonly json: boolean
}

const formatSize = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`

export const defrag = Effect.fnUntraced(function*({ dataDir, json, markFile }: Flags) {
  yield* checkExists(dataDir)
  const sizes = yield* Effect.mapError(
    LmdbStorage.defragment({ directory: dataDir, markFile }),
    ({ _tag, message }) => failed(_tag === "AlreadyOpened" ? `defrag needs a stopped node: ${message}` : message)
  )
  if (json) return yield* printJson({ dataDir, ...sizes })
  yield* printLine(
    `the state in ${dataDir} went from ${formatSize(sizes.bytesBefore)} to ${formatSize(sizes.bytesAfter)}`
  )
})
