/** Single streams, each with connections of its own. */
import type {
  EntriesOptions,
  Entry,
  ServiceError,
  WatchMessage,
  WatchOptions,
  WatchRange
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
export const readRange = (nodes: Nodes, options: EntriesOptions): Stream.Stream<Entry, Failure> =>
  overHttp(nodes, (remote) => entriesChecked(remote, options))

/** The changes of a range, from the nodes with these URLs or options. */
export const watchRange = (
  nodes: Nodes,
  range: WatchRange,
  options: WatchOptions = {}
): Stream.Stream<WatchMessage, Failure> => overHttp(nodes, (remote) => watchChecked(remote, range, options))
