/** The network between the nodes of a run, and its faults. */
import { type Command } from "@distkv/harness"

export type NetworkKind = "namespaces" | "proxy"

export interface Network {
  readonly kind: NetworkKind
  /** The flags that set a node's listening and advertised address. */
  readonly raftFlags: (node: number) => ReadonlyArray<string>
  /** The address of a node's SSH port. */
  readonly raftAddress: (node: number) => string
  /** Runs commands in the same network but outside all nodes, with unused source addresses. */
  readonly outside: {
    readonly at: (command: Command) => Command
    readonly sources: ReadonlyArray<string>
  }
  /** Wraps `command` so that it runs in the node's part of the network. */
  readonly at: (node: number, command: Command) => Command
  /** Must be called at each start of a node. */
  readonly started: (node: number, pid: number) => void
  /** Silently drops all traffic in one direction. Connections stay open. */
  readonly silence: (from: number, to: number) => void
  /** Undoes every `silence`. */
  readonly heal: () => void
  /** Resets the connections between two nodes, and returns their number. Null if this is not supported. */
  readonly reset: ((one: number, other: number) => number) | null
}
