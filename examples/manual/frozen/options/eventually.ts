import { expect } from "vitest"

/** Polls `read`. The limit is for a busy machine, and says nothing about speed. */
export const eventually = <A>(read: () => A): ReturnType<typeof expect.poll<A>> =>
  expect.poll(read, { timeout: 60_000 })
