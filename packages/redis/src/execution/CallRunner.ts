/** The port to a `Runner`. A thread provides it, and the simulator calls one directly. */
import { Data, type Effect } from "effect"
import type { MessagePort } from "node:worker_threads"
import type { EngineHost, EngineOptions } from "../state/EngineOptions.ts"
import type { Container } from "./Container.ts"
import type { Runner } from "./Runner.ts"

/** The runner has died with its key space. Every further call fails too, until a `reset`. */
export class RunnerFailed extends Data.TaggedError("RunnerFailed")<{
  readonly message: string
  readonly isOutOfMemory?: boolean
}> {}

/** Calls run in the order in which they are made, even if they are interrupted. */
export type CallRunner = <Name extends keyof Runner>(
  name: Name,
  ...args: Parameters<Runner[Name]>
) => Effect.Effect<ReturnType<Runner[Name]>, RunnerFailed>

export type ThreadOptions = Required<
  Pick<EngineOptions, "maxMemory" | "policy" | "eventClasses" | "budget" | "timeLimitMs">
>

export interface ThreadData {
  readonly options: ThreadOptions
  readonly container: Container
  /** A channel of our own, because Node uses the worker's too, as under `--watch`. */
  readonly port: MessagePort
  /** That of the `Mailbox`. */
  readonly memory: SharedArrayBuffer
}

/** A message to the thread is such a call, or null, which says that one is in the mailbox. */
export type ToThread = readonly [name: keyof Runner, args: ReadonlyArray<unknown>]

/** Null says that the result is in the mailbox. */
export type FromThread =
  | null
  | { readonly result: unknown }
  | { readonly log: Parameters<EngineHost["log"]> }
  | { readonly isWorking: true }
