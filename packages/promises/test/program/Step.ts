/** The parts of the program. */
import type { DistKv, Guard, Op } from "../../src/index.ts"
import type { Draw } from "./Draw.ts"

export interface Tools {
  readonly kv: DistKv
  readonly Guard: typeof Guard
  readonly Op: typeof Op
  readonly draw: Draw
  /** A prefix that no other step uses. */
  readonly own: string
  /** The store's revision at the start of the step. */
  readonly start: number
  /** Records a result, or the `DistKvError` with which it rejects. It must be the same in all kinds of store. */
  readonly see: (result: unknown) => Promise<void>
}

/** A step makes each of its calls whatever it draws, and asserts what a comparison of stores cannot show. */
export type Steps = Readonly<Record<string, (tools: Tools) => Promise<void>>>

/** The elements up to the first for which `isLast` is true. */
export const takeUntil = async <A>(all: AsyncIterable<A>, isLast: (element: A) => boolean): Promise<Array<A>> => {
  const taken: Array<A> = []
  for await (const element of all) {
    taken.push(element)
    if (isLast(element)) break
  }
  return taken
}

export const takeAll = <A>(all: AsyncIterable<A>): Promise<Array<A>> => takeUntil(all, () => false)
