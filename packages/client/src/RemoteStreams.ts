/** Single streams, each with connections of its own. */
import {
  capture,
  type EntriesOptions,
  type Entry,
  type ServiceError,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Effect, Stream } from "effect"
import type { Unreachable } from "./calls/Unreachable.ts"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { remoteOverChooser } from "./failover/Cluster.ts"
import { connectScoped } from "./failover/Connect.ts"
import { entriesChecked, watchChecked } from "./service/Checked.ts"
import type { Remote } from "./service/Remote.ts"

type Nodes = ReadonlyArray<string> | ClientOptions
type Failure = ServiceError | Unreachable

/** One stream gains nothing from a WebSocket. */
const overHttp = <A>(nodes: Nodes, open: (remote: Remote) => Stream.Stream<A, Failure>): Stream.Stream<A, Failure> =>
  Stream.unwrap(Effect.map(connectScoped(nodes, Infinity), (chooser) => open(remoteOverChooser(chooser, 0))))

/** All entries of a range, from the nodes with these URLs or options. */
export const readRange = (nodes: Nodes, options: EntriesOptions): Stream.Stream<Entry, Failure> => {
  const own = capture(options)
  return overHttp(nodes, (remote) => entriesChecked(remote, own))
}

/** The changes of a range, from the nodes with these URLs or options. */
export const watchRange = (
  nodes: Nodes,
  range: WatchRange,
  options: WatchOptions = {}
): Stream.Stream<WatchMessage, Failure> => {
  const own = capture([range, options] as const)
  return overHttp(nodes, (remote) => watchChecked(remote, ...own))
}
