/**
 * A node's lifecycle: it runs until it is closed or one of its fibers fails. Then all requests that still wait are
 * answered, and new ones are refused.
 */
import { Cause, Deferred, Duration, Effect, Exit, type Fiber, Queue, type Scope } from "effect"
import { isStorageFailed, Shutdown, StorageFailed } from "../DistKvError.ts"
import type { NodeMessage } from "../raft/roles/NodeMessage.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Assembly } from "./Assembly.ts"
import type { Checkpointer } from "./Checkpointer.ts"
import { AnnounceClose } from "./PortOptions.ts"
import { makeWakeups, type Wakeups } from "./Wakeups.ts"

export interface Lifecycle {
  readonly offer: (message: NodeMessage) => void
  /** The error for new calls; null while the node serves. */
  readonly refusal: () => Shutdown | StorageFailed | null
  readonly isClosing: () => boolean
  readonly stopped: Effect.Effect<void, StorageFailed>
}

/** A node whose fibers run. */
export interface Started {
  /** Stops the node because its storage is damaged. */
  readonly fail: (reason: StorageFailed) => void
}

/** The parts of a node in which callers wait. */
type Waiting = Pick<Assembly, "state" | "watches">

interface Startable extends Lifecycle {
  readonly inbox: Queue.Queue<NodeMessage>
  readonly wakeups: Wakeups
  /** Runs the loops until the scope closes, and then closes gracefully, or until the first of them fails. */
  readonly start: <R>(
    node: Waiting,
    checkpointer: Checkpointer,
    loops: ReadonlyArray<Effect.Effect<unknown, StorageFailed, R>>
  ) => Effect.Effect<Started, never, R | Scope.Scope>
}

export const make: Effect.Effect<Startable> = Effect.gen(function*() {
  const wakeups = yield* makeWakeups
  const inbox = yield* wakeups.dispatchQueues(Queue.unbounded<NodeMessage>())
  const stopped = yield* Deferred.make<void, StorageFailed>()
  const announceClose = yield* AnnounceClose
  let refusal: Shutdown | StorageFailed | null = null
  let closing = false
  // After the node has stopped, nothing reads its inbox, although its transport may still be open.
  const offer = (message: NodeMessage): void => {
    if (refusal === null) Queue.offerUnsafe(inbox, message)
  }
  const stop = (node: Waiting, reason: Shutdown | StorageFailed): void => {
    if (refusal !== null) return
    refusal = reason
    settleAll(node, unreadOf(inbox), reason)
    Deferred.doneUnsafe(stopped, reason._tag === "StorageFailed" ? Effect.fail(reason) : Effect.void)
  }
  const start = Effect.fnUntraced(function*<R>(
    node: Waiting,
    checkpointer: Checkpointer,
    loops: ReadonlyArray<Effect.Effect<unknown, StorageFailed, R>>
  ): Effect.fn.Return<Started, never, R | Scope.Scope> {
    const fibers: Array<Fiber.Fiber<unknown, unknown>> = []
    const fail = (reason: StorageFailed): void => {
      stop(node, reason)
      for (const fiber of fibers) fiber.interruptUnsafe()
    }
    const failWith = (cause: Cause.Cause<StorageFailed>) =>
      Effect.gen(function*() {
        if (Cause.hasInterruptsOnly(cause)) return
        const reason = failureOf(cause)
        yield* Effect.logError(`this node is stopping: ${reason.message}`)
        fail(reason)
      })
    for (const loop of loops) fibers.push(yield* Effect.forkScoped(Effect.catchCause(loop, failWith)))
    // Added last, so that it runs while the fibers still do.
    yield* Effect.addFinalizer(() =>
      Effect.gen(function*() {
        closing = true
        announceClose?.()
        if (refusal === null) yield* close(node.state, offer, checkpointer.last(() => refusal !== null))
        stop(node, new Shutdown())
      })
    )
    return { fail }
  })
  return {
    inbox,
    wakeups,
    offer,
    refusal: () => refusal,
    isClosing: () => closing,
    stopped: Deferred.await(stopped),
    start
  }
})

/** Hands over leadership, waits for pending writes, both within a time limit, and writes the last checkpoint. */
const close = Effect.fnUntraced(function*(
  state: NodeState,
  offer: (message: NodeMessage) => void,
  lastCheckpoint: Effect.Effect<void, StorageFailed>
): Effect.fn.Return<void> {
  const patience = Duration.millis(state.parts.electionTimeout)
  const handedOver = yield* Deferred.make<void>()
  offer({ _tag: "Close", done: () => void Deferred.doneUnsafe(handedOver, Effect.void) })
  yield* Effect.timeoutOption(Deferred.await(handedOver), patience)
  // A leader has just logged the store's clock. No caller waits for that entry.
  const { last } = state.log
  const idle = state.conditions.until(() =>
    state.writes.isIdle && state.durable.index >= Math.min(last, state.log.last)
  )
  yield* Effect.timeoutOption(idle, patience)
  yield* Effect.catch(lastCheckpoint, (error) => Effect.logError(`the last checkpoint failed: ${error.message}`))
})

/** Takes all messages that no role has read. */
const unreadOf = (inbox: Queue.Queue<NodeMessage>): ReadonlyArray<NodeMessage> => {
  const unread: Array<NodeMessage> = []
  while (true) {
    const next = Queue.takeUnsafe(inbox)
    if (next === undefined || Exit.isFailure(next)) return unread
    unread.push(next.value)
  }
}

/** The storage's own failure, or a new one for a defect of the program, which stops the node too. */
const failureOf = (cause: Cause.Cause<StorageFailed>): StorageFailed => {
  const reason = Cause.squash(cause)
  if (isStorageFailed(reason)) return reason
  return new StorageFailed({ message: `the program failed: ${Cause.pretty(cause)}`, cause: reason })
}

/**
 * Answers all pending requests when the node stops. `unread` are the messages that no role has read. If the program
 * failed in the middle of a turn, the rest of that turn's messages are in `state`.
 */
export const settleAll = (
  { state, watches }: Waiting,
  unread: ReadonlyArray<NodeMessage>,
  reason: Shutdown | StorageFailed
): void => {
  state.writes.settleAll(reason)
  state.reads.settleAll(reason)
  state.changes.settleAll(reason)
  for (const message of [...state.turn.takeUnanswered(), ...unread]) refuse(state, message, reason)
  state.writes.release()
  state.reads.release(false)
  watches.settleAll(reason)
}

/** Answers a request that no role has handled. If it is already settled, this has no effect. */
const refuse = (state: NodeState, message: NodeMessage, reason: Shutdown | StorageFailed): void => {
  switch (message._tag) {
    case "Propose":
      if (message.write.phase === "Settled") return
      state.writes.admit(message.write)
      return state.writes.settle(message.write, { _tag: "Failed", error: reason })
    case "Read":
      if (message.read.settled) return
      state.reads.admit(message.read)
      return state.reads.settle(message.read, reason)
    case "Administer":
      return message.done({ _tag: "Failed", error: reason })
    case "Close":
      return message.done()
    default:
      return
  }
}
