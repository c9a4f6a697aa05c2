/** A stream of watches whose responses are read as text. */
import { assert } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import type { CallOptions, Client, Ended, Message, OpenStream } from "../Etcd.ts"

const showEntry = ({ key, mod_revision, value }: Message): string =>
  `${key}=${value.length > 20 ? `(${value.length})` : value}@${mod_revision}`

const showEvent = ({ kv, prev_kv, type }: Message): string =>
  (type === 0 ? showEntry(kv) : `-${kv.key}@${kv.mod_revision}`) + (prev_kv === null ? "" : `<${showEntry(prev_kv)}`)

/** Like `#0 r3 a=2@3<a=1@2 -b@3`: the watch, the header's revision, flags, and events with their previous entries. */
export const show = (response: Message): string =>
  [
    `#${response.watch_id}`,
    `r${response.header.revision}`,
    ...["created", "canceled", "fragment"].filter((flag) => response[flag] === true),
    ...(response.compact_revision === 0 ? [] : [`compacted ${response.compact_revision}`]),
    ...(response.cancel_reason === "" ? [] : [response.cancel_reason]),
    ...response.events.map(showEvent)
  ].join(" ")

export interface Watching extends OpenStream {
  /** Returns the response as text. */
  readonly create: (request: Message) => Effect.Effect<string, Ended>
  /** Expects these responses next. Those of different watches may come in any order. */
  readonly expect: (...responses: ReadonlyArray<string>) => Effect.Effect<void, Ended>
  /** Asks for progress, and expects only its answer. */
  readonly expectProgress: (revision: number) => Effect.Effect<void, Ended>
}

const byWatch = (responses: ReadonlyArray<string>): Array<string> =>
  responses.toSorted((a, b) => Number.parseInt(a.slice(1)) - Number.parseInt(b.slice(1)))

export const openWatching = (client: Client, options?: CallOptions): Effect.Effect<Watching, never, Scope.Scope> =>
  Effect.map(client.open("Watch.Watch", options), (stream) => {
    const next = Effect.map(stream.next, show)
    const expect: Watching["expect"] = (...responses) =>
      Effect.map(
        Effect.forEach(responses, () => next),
        (got) => assert.deepStrictEqual(byWatch(got), byWatch(responses))
      )
    return {
      ...stream,
      expect,
      create: (request) => Effect.andThen(stream.send({ create_request: request }), next),
      expectProgress: (revision) => Effect.andThen(stream.send({ progress_request: {} }), expect(`#-1 r${revision}`))
    }
  })
