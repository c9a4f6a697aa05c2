/** Stores millions of keys that all expire at one moment, in nodes with a small heap, which are killed on the way. */
import {
  bundleProgram,
  describeError,
  end,
  isAlive,
  launchNode,
  programFile,
  readMemory,
  readOutput,
  type RunningNode,
  shareKeys,
  until,
  Violation
} from "@distkv/harness"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { parsePositive, readOwnOptions } from "../run/Options.ts"
import { conclude, type Figure, info } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"

const help = `npm run chaos -- expiry [options]: keys with a time to live under a small heap, through restarts

  --keys N               default 5000000
  --heap MIB             the limit of each node's heap (default 256, as in deploy)
  --lifetime SECONDS     from the first write until all keys end (default 60, and 1 more for 8,000 keys)
  --join                 a second node joins, by a snapshot above a million keys; this needs a longer lifetime
  --dir DIR              the parent of the data directories (default: the system's temporary directory)
`

const options = {
  keys: { type: "string", default: "5000000" },
  heap: { type: "string", default: "256" },
  lifetime: { type: "string" },
  join: { type: "boolean", default: false },
  dir: { type: "string", default: tmpdir() }
} as const

const keysPerTxn = 128
const writers = 8
/** The longest wait for any progress. */
const patienceMs = 120_000

class Trial {
  readonly figures: Array<Figure> = []
  readonly nodes = new Map<string, RunningNode>()
  mostMemory = 0
  private readonly directory: string
  private readonly heap: number

  constructor(directory: string, heap: number) {
    this.directory = directory
    this.heap = heap
  }

  async measure(name: string, step: () => Promise<unknown>): Promise<void> {
    console.log(name)
    const began = performance.now()
    await step()
    this.figures.push(info(name, (performance.now() - began) / 1000, "s"))
  }

  async launch(name: string, more: ReadonlyArray<string> = []): Promise<void> {
    const raft = this.nodes.get(name)?.raft ?? "127.0.0.1:0"
    const flags = ["--node-id", name, "--raft", raft, "--http", "127.0.0.1:0", ...more]
    const env = { NODE_OPTIONS: `--max-old-space-size=${this.heap}` }
    this.nodes.set(name, await launchNode({ dataDir: join(this.directory, name), flags, env }, patienceMs))
  }

  async restart(): Promise<void> {
    for (const { child } of this.nodes.values()) await end(child)
    for (const name of this.nodes.keys()) await this.launch(name)
    await this.write([{ key: "lasting", value: "" }])
  }

  /** Repeats a txn until it is acknowledged. */
  async write(sets: ReadonlyArray<{ key: string; value: string; ttl?: number }>): Promise<void> {
    const body = JSON.stringify({ then: sets.map((set) => ({ set })) })
    const init = { method: "POST", headers: { "content-type": "application/json" }, body }
    await until("a write succeeds", patienceMs, () => this.request("n1", "/v1/txn", init), 100)
  }

  /** A gauge of each node. */
  readGauge(name: string): Promise<ReadonlyArray<number>> {
    return Promise.all(Array.from(this.nodes.keys(), async (node) => {
      const metrics = await until(`${node} answers`, patienceMs, () => this.request(node, "/metrics"))
      return Number(new RegExp(`^distkv_${name} (\\d+)$`, "m").exec(metrics)?.[1])
    }))
  }

  async expectGauge(name: string, expected: number): Promise<void> {
    const found = await this.readGauge(name)
    if (found.some((value) => value !== expected)) {
      throw new Violation(`${name} is ${found.join(", ")}, not ${expected}`)
    }
  }

  /** Waits until no node has more keys with a time to live. */
  async awaitExpiry(most: number): Promise<void> {
    for (let left = Number.POSITIVE_INFINITY; left > most;) {
      const before = left
      left = await until(`some of ${before} keys expire`, patienceMs, async () => {
        const now = Math.max(...await this.readGauge("ttl_keys"))
        return now < before ? now : undefined
      }, 200)
    }
  }

  private async request(name: string, path: string, init: RequestInit = {}): Promise<string> {
    const { child, http, pid } = this.nodes.get(name)!
    if (!isAlive(child)) throw new Violation(`${name} has ended with ${child.exitCode ?? child.signalCode}`)
    this.mostMemory = Math.max(this.mostMemory, readMemory(pid).anonymous || 0)
    const response = await fetch(http + path, { ...init, signal: AbortSignal.timeout(patienceMs) })
    const text = await response.text()
    if (response.ok) return text
    throw new (response.status === 400 ? Violation : Error)(`${path}: ${response.status} ${text}`)
  }
}

const play = async (trial: Trial, keys: number, lifetimeMs: number, joins: boolean): Promise<void> => {
  await trial.launch("n1", ["--bootstrap"])
  const endAt = performance.now() + lifetimeMs
  const computeTimeLeft = (): number => {
    const left = Math.ceil(endAt - performance.now())
    if (left <= 0) throw new Violation("the keys' time was over before they were counted: give a longer --lifetime")
    return left
  }
  let next = 0
  const fill = async (): Promise<void> => {
    while (next < keys) {
      const [length, ttl] = [Math.min(keysPerTxn, keys - next), computeTimeLeft()]
      await trial.write(
        Array.from({ length }, () => ({ key: `seen/${String(next++).padStart(31, "0")}`, value: "", ttl }))
      )
    }
  }
  await trial.measure("writing", () => Promise.all(Array.from({ length: writers }, fill)))
  await trial.measure("from a kill to the next write", () => trial.restart())
  if (joins) {
    await trial.measure("joining", async () => {
      await trial.launch("n2", ["--join", trial.nodes.get("n1")!.raft])
      const hasAll = async () => (await trial.readGauge("ttl_keys"))[1] === keys || undefined
      await until("n2 has all keys within their --lifetime", computeTimeLeft(), hasAll, 500)
    })
  }
  const left = computeTimeLeft()
  await trial.expectGauge("ttl_keys", keys)
  await trial.measure("waiting for their end", () => sleep(left))
  await trial.measure("expiry of the first half", () => trial.awaitExpiry(keys / 2))
  await trial.measure("from a second kill to the next write", () => trial.restart())
  await trial.measure("expiry of the rest", () => trial.awaitExpiry(0))
  await trial.expectGauge("kv_keys", 1)
}

export const expiry = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  const keys = Math.ceil(parsePositive(values.keys, "keys"))
  const lifetime = parsePositive(values.lifetime ?? String(60 + keys / 8000), "lifetime")
  const problems: Array<string> = []
  removeLeftovers(values.dir)
  const directory = makeDirectory(values.dir, () => problems.length > 0)
  const trial = new Trial(directory, parsePositive(values.heap, "heap"))
  bundleProgram()
  const dataDirs = ["n1", "n2"].map((name) => join(directory, name))
  for (const dataDir of dataDirs) await readOutput([process.execPath, programFile, "init", "--data-dir", dataDir])
  shareKeys(dataDirs)
  const began = performance.now()
  try {
    await play(trial, keys, 1000 * lifetime, values.join)
  } catch (error) {
    problems.push(`${describeError(error)}\nthe data and logs are kept in ${directory}`)
  }
  const figures = [...trial.figures, info("most anonymous memory of a node", trial.mostMemory / 2 ** 20, "MiB")]
  conclude({
    command: "expiry",
    seed: null,
    seconds: (performance.now() - began) / 1000,
    figures,
    counts: { keys },
    problems
  })
}
