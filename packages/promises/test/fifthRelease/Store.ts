/** These programs stand for those of users, and pass on 0.5.0. If one fails, mend distkv, not the program. */
import { type MemoryDistKv, open } from "@distkv/promises"
import { expect } from "vitest"

export const signal: AbortSignal = new AbortController().signal

export const openStore = (): Promise<MemoryDistKv> => open({ memory: true, logLevel: "none" })

/** The limit is for a busy machine, and says nothing about speed. */
export const eventually = <A>(read: () => A): ReturnType<typeof expect.poll<A>> =>
  expect.poll(read, { timeout: 60_000 })
