/** The indexes of the older build serve through its upgrade unchanged, for the clients of both builds. */
import { indexRoot } from "@distkv/core/internal"
import { spawnChild } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { type Build, type Cluster, current, delayCheckpoints, expectText, fail, names } from "./Cluster.ts"
import type { Commands, IndexName } from "./indexUser.ts"
import type { Load } from "./Load.ts"
import { prefix } from "./Users.ts"

type Arguments<Name extends keyof Commands> = Parameters<Commands[Name]> extends [unknown, ...infer Rest] ? Rest : never

/** The last release whose clusters have no defaults in indexes, and at most four indexes on a key. */
const narrowRelease = "0.9.0"
const advice = "finish the upgrade of the cluster"
const commandMs = 120_000
const deepRecord = `{"email":"deep","nested":${"[".repeat(200)}${"]".repeat(200)}}`

const startClient = ({ root }: Build): ChildProcess =>
  spawnChild([
    process.execPath,
    join(import.meta.dirname, "indexUser.ts"),
    join(root, "packages/distkv/src/promises.ts")
  ], {
    stdio: ["ignore", "inherit", "inherit", "ipc"]
  })

export class Indexes {
  readonly #cluster: Cluster
  readonly #load: Load
  readonly #old: Build
  readonly #clients: ReadonlyMap<Build, ChildProcess>
  readonly #declared: Array<IndexName> = []
  /** The definitions in the store, with their ids and states. */
  #copies: ReadonlyArray<string> = []
  /** The clients' records have negative numbers, since those of the load count up. */
  #lastNumber = 0

  constructor(cluster: Cluster, load: Load, old: Build) {
    this.#cluster = cluster
    this.#load = load
    this.#old = old
    this.#clients = new Map([old, current].map((build) => [build, startClient(build)]))
  }

  async declare(build: Build, node: string, ...indexes: ReadonlyArray<IndexName>): Promise<void> {
    for (const index of indexes) {
      const refusal = await this.#ask(build, node, "declare", index)
      if (refusal !== null) fail(`the client of ${build.name} cannot declare ${index}: ${refusal}`)
    }
    this.#declared.push(...indexes)
    const copies = await this.#readCopies(node)
    if (copies.length !== this.#declared.length || this.#copies.some((copy) => !copies.includes(copy))) {
      fail(`after ${indexes.join()}, the indexes ${this.#copies.join()} have become ${copies.join()}`)
    }
    this.#copies = copies
    console.log(`the client of ${build.name} has declared ${indexes.join(" and ")} at ${node}`)
  }

  /** Both clients write and look up at each node, which must have the indexes as they were declared. */
  async use(): Promise<void> {
    for (const node of names) {
      for (const build of this.#clients.keys()) {
        const others = [this.#load.lastNumber, ...this.#lastNumber < 0 ? [-1, this.#lastNumber] : []]
        await this.#ask(build, node, "use", --this.#lastNumber, others)
      }
      const copies = (await this.#readCopies(node)).join()
      if (copies !== this.#copies.join()) fail(`${node} has the indexes ${copies} instead of ${this.#copies.join()}`)
    }
  }

  /** Each index has each record, and all nodes have the same entries and revisions. No write may run meanwhile. */
  async audit(): Promise<void> {
    await this.use()
    await this.#ask(this.#old, "n1", "audit", ["byEmail", "byTeam"])
    await this.#ask(current, "n2", "audit", this.#declared)
    for (const below of [prefix, indexRoot]) {
      const lists = await Promise.all(names.map((node) => this.#cluster.list(node, below)))
      if (new Set(lists.map((list) => JSON.stringify(list))).size > 1) fail(`the nodes differ below ${below}`)
      console.log(`${this.#cluster.describeMix()}: all have the same ${lists[0]!.length} keys below ${below}`)
    }
  }

  /** The older node must not take the definition for one without a default. */
  async refuseDefault(oldNode: string, newNode: string): Promise<void> {
    if (this.#old.name !== narrowRelease) return
    await this.#expectRefusal(oldNode, "byPlan", advice)
    await this.#expectRefusal(newNode, "byPlan", advice)
  }

  /** Calls `finish`, and checks the rules for indexes before and after it. Four indexes must exist. */
  async checkAround(finish: () => Promise<void>): Promise<void> {
    if (this.#old.name !== narrowRelease) return await finish()
    await this.#cluster.recreate(delayCheckpoints(current), ["n3"])
    await this.#expectRefusal("n2", "byPlan", advice)
    await this.#expectRefusal("n2", "fifth", "at most 4 indexes cover one key")
    await this.#writeDeepRecord(200)
    await finish()
    // That refusal and that write are in the log, and must keep their effects although the rules have changed.
    await this.#cluster.crash("n3", current)
    await this.audit()
    await this.#writeDeepRecord(400)
    await this.declare(current, "n2", "byPlan", "fifth")
  }

  async #expectRefusal(node: string, index: IndexName, expected: string): Promise<void> {
    const refusal = await this.#ask(current, node, "declare", index)
    expectText(`the declaration of ${index} at ${node}`, refusal ?? "it is ready", expected)
  }

  /** Such a record would stop later declarations, so it is deleted again. */
  async #writeDeepRecord(expected: number): Promise<void> {
    const target = `/v1/kv/${prefix}deep`
    const { ok, status } = await this.#cluster.request("n1", target, { method: "PUT", body: deepRecord })
    if (status !== expected) fail(`a record that is too deep got the status ${status} instead of ${expected}`)
    if (ok && !(await this.#cluster.request("n1", target, { method: "DELETE" })).ok) fail(`${target} cannot be deleted`)
  }

  async #readCopies(node: string): Promise<ReadonlyArray<string>> {
    const stem = `${indexRoot}${prefix.length}:${prefix}/`
    const lists = await Promise.all(["plain/", "unique/"].map((kind) => this.#cluster.list(node, stem + kind)))
    return lists.flat().map(({ key, modRevision, value }) => `${key} = ${atob(value)} since ${modRevision}`)
  }

  async #ask<Name extends keyof Commands>(
    build: Build,
    node: string,
    name: Name,
    ...args: Arguments<Name>
  ): Promise<Awaited<ReturnType<Commands[Name]>>> {
    const client = this.#clients.get(build)!
    client.send([this.#cluster.findUrl(node), name, args])
    const [{ error, result }] = await once(client, "message", { signal: AbortSignal.timeout(commandMs) })
    return error === undefined
      ? result
      : fail(`${name} failed for the client of ${build.name} at ${node}, with ${this.#cluster.describeMix()}: ${error}`)
  }
}
