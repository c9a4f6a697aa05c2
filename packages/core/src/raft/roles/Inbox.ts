/**
 * The queue of a node's messages. It has one taker, the role fiber, which takes all messages at once. So it needs much
 * less work for a message than Effect's `Queue`.
 */
import { Effect, type Scheduler } from "effect"
import type { NodeMessage } from "./NodeMessage.ts"

export class Inbox {
  private readonly dispatcher: Scheduler.SchedulerDispatcher
  private messages: Array<NodeMessage> = []
  private resume: ((done: Effect.Effect<void>) => void) | null = null

  constructor(dispatcher: Scheduler.SchedulerDispatcher) {
    this.dispatcher = dispatcher
  }

  /** The taker goes on in a later task, so that messages which arrive together share its turn. */
  offer(message: NodeMessage): void {
    if (this.messages.push(message) === 1 && this.resume !== null) this.dispatcher.scheduleTask(this.wake, 0)
  }

  /** Waits until there is a message. It takes none, so an interruption loses none. */
  readonly awaitMessage: Effect.Effect<void> = Effect.callback((resume) => {
    if (this.messages.length > 0) resume(Effect.void)
    else this.resume = resume
  })

  takeAll(): ReadonlyArray<NodeMessage> {
    const { messages } = this
    this.messages = []
    return messages
  }

  private readonly wake = (): void => {
    const { resume } = this
    this.resume = null
    resume?.(Effect.void)
  }
}
