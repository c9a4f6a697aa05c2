/** Events as bytes. Each is a `WatchResponse` with only that event, so they can be appended to a response's head. */
import type { Entry, WatchEvent } from "@distkv/core"
import { toKeyValue, toOptionalKeyValue } from "../kv/KeyValues.ts"
import { encode } from "../wire/Encode.ts"
import { enums } from "../wire/Messages.ts"
import type { Sent } from "../wire/MessageTypes.ts"

const deletion = enums.EventType.indexOf("DELETE")

/** A fragment has at most this many bytes, or one event. */
const fragmentBytes = 1024 * 1024

/** Revisions share a response up to this size. Most of gRPC's clients take 4 MiB, with the response's head. */
export const joinedBytes: number = 4 * 1024 * 1024 - 1024

export const toResponse = (event: WatchEvent, revision: number, previous: Entry | null): Sent<"WatchResponse"> => {
  const prev_kv = toOptionalKeyValue(previous)
  return {
    events: [
      event._tag === "Put"
        ? { kv: toKeyValue(event.entry), prev_kv }
        : { type: deletion, kv: { key: event.key, mod_revision: revision }, prev_kv }
    ]
  }
}

/** True if the node has left out the replaced value, because those of its revision are too large together. */
export const lacksPrevious = ({ previous }: WatchEvent): boolean => previous?.value === null

/** The replaced entry of an event that does not lack it. */
export const takePrevious = ({ previous }: WatchEvent): Entry | null => previous as Entry | null | undefined ?? null

/** The node gives all watches the same object for an event. Its bytes are kept there, because a `WeakMap` is slow. */
const encoded = Symbol("etcd's encoding")

export const encodeEvent = (event: WatchEvent & { [encoded]?: Uint8Array }, revision: number): Uint8Array =>
  event[encoded] ??= encode("WatchResponse", toResponse(event, revision, takePrevious(event)))

/** A copy without the previous entry. */
export const dropPrevious = (event: WatchEvent): WatchEvent =>
  event._tag === "Put" ? { _tag: "Put", entry: event.entry } : { _tag: event._tag, key: event.key }

/** Splits the events of a response into fragments. */
export const splitFragments = <A extends { readonly length: number }>(events: ReadonlyArray<A>): Array<Array<A>> => {
  const fragments: Array<Array<A>> = []
  let bytes = Infinity
  for (const event of events) {
    if (bytes + event.length > fragmentBytes) {
      fragments.push([])
      bytes = 0
    }
    fragments.at(-1)!.push(event)
    bytes += event.length
  }
  return fragments
}
