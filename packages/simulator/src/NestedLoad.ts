/**
 * The nested txns of a random run. On each node, a client sends random trees over a few keys that begin with `n/tree/`.
 *
 * I131: a nested txn takes the sides, and returns the responses, that the sequential model gives at its revision. One
 * that is answered was executed exactly once, and one that is refused changes nothing.
 */
import { DistKv, type Op } from "@distkv/core"
import {
  Comparison,
  findNodeCalls,
  type ForkGuard,
  type NestedResult,
  type NestedTxn,
  sideAfter,
  trunk
} from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { choosePath, executeTxn } from "./clients/SequentialTxn.ts"
import { StoreMoments } from "./clients/StoreMoments.ts"
import { responseText } from "./clients/TxnCalls.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimNode } from "./world/SimNode.ts"

const prefix = "n/tree/"
const keys = ["a", "b", "c", "d"].map((name) => prefix + name)
const values = ["x", "y", "z"]

const drawGuard = (random: Prng): ForkGuard => {
  const op = random.pick(Comparison.literals)
  const test = random.chance(0.5)
    ? { target: "value", op, operand: random.pick(values) } as const
    : { target: "version", op, operand: random.int(0, 3) } as const
  return random.chance(0.5) ? { ...test, key: random.pick(keys) } : {
    every: { from: random.pick(keys), to: `${prefix}e` },
    test
  }
}

const drawOp = (random: Prng, key: string): Op =>
  random.pick<Op>([
    { set: { key, value: random.pick(values), previous: true } },
    { set: { key, value: random.pick(values) } },
    { delete: { key } },
    { list: { prefix } }
  ])

/** Its first operation reads the key `name`, by which the txn is found in the log. No path changes a key twice. */
const drawNested = (random: Prng, name: string): NestedTxn => {
  const forks: Array<NestedTxn["forks"][number]> = []
  const steps: Array<NestedTxn["steps"][number]> = [{ side: trunk, op: { get: { key: name } } }]
  const fill = (side: number, free: ReadonlyArray<string>): void => {
    const [key, ...rest] = free
    if (key === undefined) return
    if (random.chance(0.5)) steps.push({ side, op: drawOp(random, key) })
    if (random.chance(0.3)) return fill(side, rest)
    const fork = forks.push({ side, guards: Array.from({ length: random.int(1, 2) }, () => drawGuard(random)) }) - 1
    for (const holds of [true, false]) fill(sideAfter(fork, holds), rest)
  }
  fill(trunk, keys)
  return { forks, steps }
}

const describe = (taken: ReadonlySet<number>, responses: ReadonlyArray<string>, revision: number): string =>
  `the sides ${[...taken].join()} and the responses ${responses.join("; ")} at ${revision}`

export class NestedLoad {
  private readonly cluster: SimCluster
  private readonly isLoaded: () => boolean
  /** By name; null if it was refused. A txn whose outcome is unknown is missing. */
  private readonly results = new Map<string, NestedResult | null>()
  private calls = 0

  constructor(cluster: SimCluster, isLoaded: () => boolean) {
    this.cluster = cluster
    this.isLoaded = isLoaded
  }

  /** Starts the client of a node that has just started. */
  start(node: SimNode, random: Prng): void {
    const call = DistKv.use((kv) => {
      const name = `n/call/${this.calls++}`
      return Effect.match(findNodeCalls(kv)!.nestedTxn(drawNested(random, name), { timeout: 2000 }), {
        onSuccess: (result) => this.results.set(name, typeof result === "string" ? null : result),
        onFailure: ({ applied }) => applied === "unknown" || this.results.set(name, null)
      })
    })
    node.fork(Effect.forever(Effect.suspend(() =>
      Effect.andThen(
        Effect.replicateEffect(call, this.isLoaded() ? random.int(1, 3) : 0, { concurrency: "unbounded" }),
        Effect.sleep(random.exponential(150))
      )
    )))
  }

  /** Waits until the last calls have ended, and checks all answers. */
  judge(): void {
    const { view: { coverage }, world } = this.cluster
    this.cluster.run(3000)
    const executions = this.executeInModel()
    for (const [name, result] of this.results) {
      const expected = executions.get(name)?.join(", and ") ?? "nothing"
      const actual = result === null
        ? "nothing"
        : describe(result.taken, result.responses.map(responseText), result.revision)
      if (actual !== expected) world.violate("I131", `${name} has ${actual}, but the log gives ${expected}`)
      coverage.happened(result === null ? "nested txn refused" : "nested txn answered")
    }
  }

  private executeInModel(): ReadonlyMap<string, ReadonlyArray<string>> {
    const { commands } = this.cluster.view.applied
    const { moments, positions } = new StoreMoments(commands)
    const executions = new Map<string, ReadonlyArray<string>>()
    for (const [place, { command }] of commands.entries()) {
      const first = command._tag === "NestedTxn" ? command.steps[0]?.operation : undefined
      if (command._tag !== "NestedTxn" || first?._tag !== "Get") continue
      const { revision } = positions[place]!
      const { entries } = moments[revision]!
      const { taken, txn } = choosePath(command, entries)
      const { responses } = executeTxn(txn, entries, revision, () => null)!
      const execution = describe(taken, responses, positions[place + 1]!.revision)
      executions.set(first.key, [...executions.get(first.key) ?? [], execution])
    }
    return executions
  }
}
