/** Reads a backup in pieces, from a file or standard input. The error for anything else names its apparent format. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { isatty } from "node:tty"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import { nameInput, openInput, type Pieces } from "../streams/Input.ts"
import { statFile } from "../streams/SameFile.ts"
import { beginningBytes, beginsAsBolt, guessFormat } from "./FileFormats.ts"

/** The pieces of a backup, then null. The first piece fails if the file is not a backup. */
export const openBackup = Effect.fnUntraced(
  function*(file: string): Effect.fn.Return<Pieces, CommandFailed, Scope.Scope> {
    if (file === "-" && isatty(0)) {
      return yield* misused(
        "a backup is binary data, which cannot be typed: redirect standard input from a file or a program"
      )
    }
    if (file !== "-" && statFile(file)?.isDirectory() === true) {
      return yield* failed(`${file} is a directory: give the file that distkv backup has written`)
    }
    const { beginning, next } = yield* openInput(file, beginningBytes)
    return Effect.flatMap(beginning, (bytes) => {
      if (beginsAsSnapshot(bytes)) return next
      const guess = beginsAsBolt(bytes)
        ? ": it is a bbolt database. For a snapshot of etcd, add --from-etcd"
        : guessFormat(bytes.subarray(0, beginningBytes))
      return failed(`${nameInput(file)} is not a backup made by distkv${guess}`)
    })
  }
)
