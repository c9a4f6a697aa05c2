/** Recognizes the names of a standard stream: `/dev/stdout`, `/dev/fd/1`, a link, or the target of a redirection. */
import { Result } from "effect"
import { type BigIntStats, fstatSync, statSync } from "node:fs"
import { devNull } from "node:os"
import type { OutputStream } from "./OutputStream.ts"

/** Undefined if the file cannot be examined. Opening it then reports the cause. */
export const statFile = (file: string | number | undefined): BigIntStats | undefined =>
  file === undefined ? undefined : Result.getOrUndefined(
    Result.try(() => typeof file === "number" ? fstatSync(file, { bigint: true }) : statSync(file, { bigint: true }))
  )

/** Windows gives pipes and devices no inode number. */
const isSame = (a: BigIntStats | undefined, b: BigIntStats | undefined): boolean =>
  a !== undefined && b !== undefined && a.ino !== 0n && a.ino === b.ino && a.dev === b.dev

export const isNullDevice = (file: string | number | undefined): boolean => isSame(statFile(file), statFile(devNull))

/** True if bytes written to `file`, a path or a descriptor, would mix with those of `stream`. */
export const leadsTo = (file: string | number | undefined, { sink }: OutputStream): boolean =>
  isSame(statFile(file), statFile(sink.descriptor)) && !isNullDevice(file)
