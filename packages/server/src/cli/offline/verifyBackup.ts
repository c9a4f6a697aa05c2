/** Checks a backup as a restore reads it, without storing anything. */
import { MalformedSnapshot, SnapshotReader } from "@distkv/core"
import { Effect, Result } from "effect"
import { failed, misused } from "../ExitStatus.ts"
import { printJson, printLine, styled } from "../Output.ts"
import { nameInput } from "../streams/Input.ts"
import { statFile } from "../streams/SameFile.ts"
import { openBackup } from "./BackupFile.ts"

const catchMalformed = <A>(read: () => A): Effect.Effect<A, MalformedSnapshot> =>
  Effect.catch(
    Effect.fromResult(Result.try(read)),
    (cause) => cause instanceof MalformedSnapshot ? Effect.fail(cause) : Effect.die(cause)
  )

const readWhole = Effect.fnUntraced(function*(file: string) {
  const next = yield* openBackup(file)
  const reader = new SnapshotReader({ header: () => {}, row: () => {} })
  while (true) {
    const piece = yield* next
    if (piece === null) return yield* catchMalformed(() => reader.end())
    yield* catchMalformed(() => reader.push(piece))
  }
}, Effect.scoped)

export const verifyBackup = Effect.fnUntraced(
  function*({ file, json }: { readonly file: string; readonly json: boolean }) {
    const name = nameInput(file)
    if (file !== "-" && statFile(file)?.isDirectory() === true) {
      return yield* misused(`${file} is a directory: to check the data of a node, give it as --data-dir`)
    }
    const reportFlaw = Effect.fnUntraced(function*({ isDamaged, message }: MalformedSnapshot) {
      // A newer format is not damage.
      if (!isDamaged) return yield* failed(`${name} cannot be checked: ${message}`)
      yield* json
        ? printJson({ file, sound: false, problems: [message] })
        : printLine(`${styled("red", "damaged")}: ${message}`)
      return yield* failed(`${name} is damaged, and cannot be restored: use another copy, or take a new backup`)
    })
    const { header: { clusterId, keys, revision }, id: { bytes } } = yield* Effect.catchTag(
      readWhole(file),
      "MalformedSnapshot",
      reportFlaw
    )
    if (json) {
      return yield* printJson({ file, sound: true, problems: [], clusterId, keys, revision: String(revision), bytes })
    }
    yield* printLine(
      `the backup of cluster ${clusterId} has ${keys} ${
        keys === 1 ? "key" : "keys"
      } as of revision ${revision}, ${bytes} bytes`
    )
    yield* printLine(`${styled("green", "sound")}: ${name}`)
  }
)
