import { setTimeout } from "node:timers"
import { assert, it } from "vitest"
import type { FileThread } from "../src/threads/FileThread.ts"
import { FileThreads } from "../src/threads/FileThreads.ts"

/** Counts the threads a moment after the second has started, while all calls hang. Timers fire in their order. */
const countThreads = (memoryLimit: number): Promise<number> =>
  new Promise((resolve) => {
    let count = 0
    const start = (): Promise<FileThread> => {
      if (++count === 2) setTimeout(() => resolve(count), 390)
      if (count === 3) resolve(count)
      const thread = { isIdle: true, hasEnded: false, run: () => void (thread.isIdle = false) }
      return Promise.resolve(thread as unknown as FileThread)
    }
    const threads = new FileThreads(start, 30_000, memoryLimit)
    for (let i = 0; i < 3; i++) void threads.run({ name: "stat", args: ["."] })
  })

it("in a small container, a brief stall starts no third thread", async () => {
  // The pool's own timers would not keep the test alive.
  const alive = setInterval(() => undefined, 1000)
  assert.equal(await countThreads(512 * 2 ** 20).finally(() => clearInterval(alive)), 2)
})
