/** These programs stand for those of users, and pass on 0.3.0. If one fails, mend distkv, not the program. */
import { type DistKv, open } from "@distkv/promises"

export const signal: AbortSignal = new AbortController().signal
export const call = { timeout: "60s", signal } as const

export const openStore = (): Promise<DistKv> =>
  open({ memory: true, signal, logLevel: "none", holder: { host: "shop", pid: 7 } })

export const findFirst = async <A>(all: AsyncIterable<A>, fits: (one: A) => boolean = () => true): Promise<A> => {
  for await (const one of all) if (fits(one)) return one
  throw new Error("the iteration has ended")
}

export const collect = async <A>(all: AsyncIterable<A>): Promise<ReadonlyArray<A>> => {
  const found: Array<A> = []
  for await (const one of all) found.push(one)
  return found
}
