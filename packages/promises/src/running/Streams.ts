/** Streams as async iterables. */
import { capture } from "@distkv/core/internal/contract"
import { Cause, Effect, type Exit, Stream } from "effect"
import type { Abortable } from "../api/Keys.ts"
import { closedMeanwhile, type Failure, findFailure, toError, unwrap } from "./Failures.ts"
import type { Runner } from "./Runner.ts"
import { type Rest, splitSignal } from "./Signals.ts"
import type { Task } from "./Task.ts"

/** `close` ends an endless stream quietly. A finite one fails, so that a part of it is not taken for the whole. */
export type Length = "endless" | "finite"

/** It stands apart, so that the task keeps no closure from which its iterator can be reached. */
const openStream = <Input, A>(make: (input: Input) => Stream.Stream<A, Failure>, input: Input) =>
  Effect.suspend(() => Stream.toPull(make(input)))

const makeIterable = <Options extends Abortable, A, B>(
  runner: Runner,
  length: Length,
  options: Options | undefined,
  make: (options: Rest<Options>) => Stream.Stream<A, Failure>,
  convert: (element: A) => B
): AsyncIterable<B> => ({
  [Symbol.asyncIterator]: () => {
    let task: Task | null = null
    let isLeft = false
    const isEnd = (failure: unknown): boolean =>
      isLeft || Cause.isDone(failure) || (failure === closedMeanwhile && length === "endless")

    async function* read(): AsyncGenerator<B, void> {
      const [signal, rest] = splitSignal(options)
      task = runner.begin(signal)
      task.isEndless = length === "endless"
      // A stream that is piped to a cancelled response drops its iterator without ending it.
      if (length === "finite") runner.unreachableScans?.register(elements, task, task)
      try {
        const opened = await task.run(openStream(make, rest))
        if (isEnd(findFailure(opened))) return
        const pull = unwrap(opened)
        while (true) {
          const pulled = await task.run(pull)
          if (isEnd(findFailure(pulled))) return
          for (const element of unwrap(pulled as Exit.Exit<ReadonlyArray<A>, Failure>)) {
            if (task.reason === null) yield convert(element)
            else if (isEnd(task.reason)) return
            else throw toError(task.reason)
          }
        }
      } finally {
        runner.unreachableScans?.unregister(task)
        unwrap(await task.stop())
      }
    }

    const elements = read()
    const iterator: AsyncIterableIterator<B> = {
      [Symbol.asyncIterator]: () => iterator,
      next: () => elements.next(),
      // A generator would wait for a pending `next`, which on a quiet watch never settles.
      return: () => {
        isLeft = true
        void task?.stop()
        return elements.return()
      }
    }
    return iterator
  }
})

/** The stream begins with each iteration, but the options are read now. */
export const iterate: typeof makeIterable = (runner, length, options, make, convert) =>
  makeIterable(runner, length, capture(options), make, convert)
