/**
 * Makes an exiting process wait until the nodes in its threads have closed. Node calls `exit` listeners after
 * `process.exit` and after an uncaught error. The event loop never runs again then, but other threads do.
 */
import { escapeLogText, isError } from "@distkv/core/internal"
import { describeCause } from "@distkv/jobs/internal"
import { Cause, Effect, Result, type Scope } from "effect"
import { writeSync } from "node:fs"
import { unpackFailure } from "./Failures.ts"
import type { LogReport } from "./Messages.ts"

/** The methods are called in this order. None may need the event loop. */
export interface ExitingNode {
  beginExit(): void
  /** Called until it returns true. */
  pollClosed(): boolean
  /** Called if it never has. */
  reportUnclosed(waitedMs: number): void
  /** Blocks until the process may end the node's thread. */
  park(): void
}

/** It covers the 25 s for which a voter may wait for a leader, and fits into a grace period of 40 s. */
const exitWaitMs = 30_000
const pollMs = 5

/** The signal listener of `distkv/promises` sets this on `process`. */
const exitsAtOnce = Symbol.for("distkv exits at once")
/** It emits this event before it ends the process by a signal that stands for `process.exit`. */
const endsBySignal = Symbol.for("distkv ends by a signal")

/** All nodes close at the same time, since they may be members of one cluster. */
export const closeAllSync = (nodes: ReadonlyArray<ExitingNode>, waitMs: number): void => {
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (const node of nodes) node.beginExit()
  let open = nodes
  const deadline = performance.now() + waitMs
  // The pauses are counted too, because a test's fake timers may have stopped the clocks.
  for (let waited = 0; waited < waitMs && performance.now() < deadline && open.length > 0; waited += pollMs) {
    Atomics.wait(sleeper, 0, 0, pollMs)
    open = open.filter((node) => !node.pollClosed())
  }
  for (const node of open) node.reportUnclosed(waitMs)
}

const running = new Set<ExitingNode>()

const onExit = (): void => {
  if (!(exitsAtOnce in process)) closeAllSync([...running], exitWaitMs)
  for (const node of running) node.park()
}

const closeRunning = (): void => closeAllSync([...running], exitWaitMs)

/** Lasts until the scope closes. */
export const closeAtExit = (node: ExitingNode): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => running.add(node).size === 1 && process.on("exit", onExit).on(endsBySignal, closeRunning)),
    () =>
      Effect.sync(() =>
        running.delete(node) && running.size === 0 && process.off("exit", onExit).off(endsBySignal, closeRunning)
      )
  )

/** Writes to standard error, since the service's loggers may need the event loop. */
export const writeLastLine = ({ failure, level, message }: Pick<LogReport, "failure" | "level" | "message">): void => {
  const parts = message.map((part) => isError(part) ? describeCause(Cause.fail(part)) : String(part))
  if (failure !== undefined) parts.push(describeCause(unpackFailure(failure)))
  // Standard error may be closed or full. Nobody could be told of that, and it must not cut the close short.
  Result.try(() => writeSync(2, `distkv ${level.toLowerCase()}: ${escapeLogText(parts.join(" "))}\n`))
}
