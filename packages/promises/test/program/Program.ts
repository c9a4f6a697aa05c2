/** Plays the steps in the order of a seed. For a new subject, write a file of steps, and add it to `repeated`. */
import { makePrng } from "@distkv/simulator"
import { hash } from "node:crypto"
import { assert } from "vitest"
import { type DistKv, DistKvError, Guard, Op } from "../../src/index.ts"
import type { Caller } from "./Caller.ts"
import { closeStore, clusterSteps } from "./ClusterSteps.ts"
import { collectionSteps } from "./CollectionSteps.ts"
import { counterSteps } from "./CounterSteps.ts"
import { cronSteps } from "./CronSteps.ts"
import { Draw } from "./Draw.ts"
import { indexSteps } from "./IndexSteps.ts"
import { keySteps } from "./KeySteps.ts"
import { queueSteps } from "./QueueSteps.ts"
import { recipeSteps } from "./RecipeSteps.ts"
import { sizeSteps } from "./SizeSteps.ts"
import { transactionSteps } from "./TransactionSteps.ts"

const repeated = [keySteps, recipeSteps, collectionSteps, indexSteps, counterSteps, queueSteps, transactionSteps]
  .flatMap((steps) => Object.entries(steps))
const once = [sizeSteps, clusterSteps, cronSteps].flatMap((steps) => Object.entries(steps))

/** What a step has seen, as lines of JSON. */
export interface Seen {
  readonly step: string
  readonly lines: ReadonlyArray<string>
}

const abridge = (value: Uint8Array | string): string => `${value.length} long, ${hash("sha1", value).slice(0, 8)}`

/** Calls that share commits make the stores' revisions differ, so a revision counts from the start of its step. */
const normalize = (value: unknown, name: string, starts: ReadonlyArray<number>): unknown => {
  if (typeof value === "number" && /revision$|^token$/i.test(name)) {
    const step = starts.findLastIndex((start) => start <= value)
    return `step ${step} + ${value - (starts[step] ?? 0)}`
  }
  if (name === "expiresInMs" || name === "remainingMs") return typeof value
  if (value instanceof Uint8Array || (typeof value === "string" && value.length > 200)) return abridge(value)
  if (typeof value === "string") return value.replaceAll(/\bn-[\da-f]{8}\b/g, "the node")
  if (typeof value !== "object" || value === null) return value
  if (value instanceof Date) return { date: value.getTime() }
  if (Array.isArray(value) || value instanceof Map) return [...value].map((part) => normalize(part, "", starts))
  return Object.fromEntries(
    Object.keys(value).toSorted().map((field) => [field, normalize(Reflect.get(value, field), field, starts)])
  )
}

export async function* play(seed: number, store: DistKv, caller: Caller): AsyncGenerator<Seen> {
  const random = makePrng(seed)
  const api = { kv: caller.wrap("kv", store), Guard: caller.wrap("Guard", Guard), Op: caller.wrap("Op", Op) }
  const starts: Array<number> = []
  const steps = [...random.shuffle([...once, ...repeated, ...repeated]), ["close", closeStore] as const]
  for (const [index, [name, run]] of steps.entries()) {
    const step = `seed ${seed}, step ${index} (${name})`
    caller.timeline.beginStep(step)
    const { revision: start } = await store.set("step", name, { timeout: "60s" })
    starts.push(start)
    const lines: Array<string> = []
    const see = async (result: unknown): Promise<void> => {
      const seen = await Promise.resolve(result).catch((error) =>
        error instanceof DistKvError ? error : Promise.reject(error)
      )
      lines.push(JSON.stringify(normalize(seen, "", starts)))
    }
    await run({ ...api, draw: new Draw(random.fork(step)), own: `s${index}/`, start, see }).catch((cause) => {
      throw new Error(`${step} has failed`, { cause })
    })
    caller.endStep()
    assert.deepStrictEqual(caller.strays, [], step)
    yield { step, lines }
  }
}
