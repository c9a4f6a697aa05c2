/** Reads the records of an export as a stream, in UTF-8 or UTF-16. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { decodeFile, findEncoding } from "@distkv/files/text"
import { Effect, type Scope } from "effect"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { beginningBytes, beginsAsBolt, guessFormat } from "../offline/FileFormats.ts"
import { nameInput, openInput } from "../streams/Input.ts"
import { type ImportRecord, isEtcdResponse, readRecord } from "./Records.ts"
import { Flaw, Splitter } from "./Splitter.ts"

export interface ReadFlags {
  readonly file: string
  readonly consul: boolean
}

/** The function gets each piece and then null, and passes them on as UTF-8. It throws `Flaw`. */
const makeFeeder = (beginning: Uint8Array, splitter: Splitter): (piece: Uint8Array | null) => void => {
  const encoding = findEncoding(beginning)
  if (encoding === "utf-8") return (piece) => piece === null ? splitter.end() : splitter.push(piece)
  const decoder = new TextDecoder(encoding, { fatal: true })
  const decode = (piece: Uint8Array | null): string => {
    try {
      return piece === null ? decoder.decode() : decoder.decode(piece, { stream: true })
    } catch {
      throw new Flaw(`after ${splitter.place}`, "the text begins as UTF-16, but is damaged or cut off")
    }
  }
  return (piece) => {
    splitter.push(Buffer.from(decode(piece)))
    if (piece === null) splitter.end()
  }
}

/** What a file is, if it is known to be something else than JSON. */
const guessOtherFormat = (beginning: Uint8Array): string => {
  if (/^\s*[[{]/.test(decodeFile(beginning)) || beginning.length === 0) return ""
  if (beginning.length >= 32 && beginsAsSnapshot(beginning)) return ": it is a backup. Use distkv restore"
  if (beginsAsBolt(beginning)) return ": it is a snapshot of etcd. Use distkv restore --from-etcd"
  const guess = guessFormat(beginning)
  return guess.endsWith("text file") ? "" : guess
}

/** Gives `take` the records of each piece in order. `isPartial` is true if etcd has left out keys of the range. */
export const readRecords = Effect.fnUntraced(function*<E>(
  { consul, file }: ReadFlags,
  take: (records: ReadonlyArray<ImportRecord>) => Effect.Effect<void, E>
): Effect.fn.Return<{ readonly isPartial: boolean }, CommandFailed | E, Scope.Scope> {
  const input = yield* openInput(file, beginningBytes)
  const beginning = yield* input.beginning
  const guess = guessOtherFormat(beginning.subarray(0, beginningBytes))
  if (guess !== "") return yield* misused(`${nameInput(file)} is not JSON${guess}`)
  const records: Array<ImportRecord> = []
  let isPartial = false
  const feed = makeFeeder(
    beginning,
    new Splitter((object) => {
      if (isEtcdResponse(object)) isPartial = object.fields["more"] === true
      else records.push(readRecord(object, consul))
    })
  )
  while (true) {
    const piece = yield* input.next
    try {
      feed(piece)
    } catch (cause) {
      if (cause instanceof Flaw) return yield* misused(`${nameInput(file)}, ${cause.place}: ${cause.message}`)
      throw cause
    }
    yield* take(records.splice(0))
    if (piece === null) return { isPartial }
  }
}, Effect.scoped)
