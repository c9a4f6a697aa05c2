/** Three nodes on loopback, each of which can run any build. */
import {
  end,
  isAlive,
  logFileFor,
  programFile,
  readOutput,
  repository,
  shareKeys,
  type SpawnedNode,
  spawnNode,
  until,
  Violation
} from "@distkv/harness"
import { type ChildProcess, spawnSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { join } from "node:path"

export interface Build {
  /** A version or a commit. */
  readonly name: string
  /** Its checkout. */
  readonly root: string
  /** Its `distkv.mjs`. */
  readonly program: string
  readonly env?: Readonly<Record<string, string>>
}

export interface Upgrade {
  readonly rollbackTo: string
  readonly finishesAt: number | null
}

interface Status {
  readonly leader: string | null
  readonly upgrade?: Upgrade
  readonly members: ReadonlyArray<{ readonly id: string; readonly voter: boolean; readonly address: string }>
}

interface Entry {
  readonly key: string
  /** In base64. */
  readonly value: string
  readonly modRevision: string
}

/** What `distkv verify` finds in a directory. */
interface Verified {
  readonly log: { readonly last: string }
  readonly state: { readonly applied: string; readonly digest: string | null }
}

interface Node {
  readonly build: Build
  readonly child: ChildProcess
  readonly url: string
  /** The length of its log when it started. */
  readonly logStart: number
}

export const current: Build = { name: "new", root: repository, program: programFile }
export const names: ReadonlyArray<string> = ["n1", "n2", "n3"]
export const limitMs = 30_000

/** For a node that is going to be killed, so that it leaves much of its log to replay. */
export const delayCheckpoints = (build: Build): Build => ({ ...build, env: { DISTKV_CHECKPOINT_INTERVAL: "1m" } })

/** A directory that is no member, and whose key the members know. */
const late = "late"

export const fail = (message: string): never => {
  throw new Violation(message)
}

export const expectText = (what: string, text: string, expected: string): void => {
  if (!text.includes(expected)) fail(`${what} should say "${expected}", but says: ${text}`)
  console.log(`${what}: ${text.trim().split("\n").findLast((line) => line.includes(expected))}`)
}

export class Cluster {
  /** The nodes that have become ready, and are not being stopped. */
  readonly serving: Set<string> = new Set()
  readonly #home: string
  readonly #nodes = new Map<string, Node>()

  constructor(home: string) {
    this.#home = home
  }

  async found(build: Build): Promise<void> {
    for (const name of [...names, late]) this.runCommand(build, name, "init")
    shareKeys([...names, late].map((name) => join(this.#home, name)))
    await this.launch("n1", build, ["--node-id", "n1", "--bootstrap"])
    for (const name of ["n2", "n3"]) await this.launch(name, build, await this.#makeJoinFlags(name))
  }

  /** Runs a command of `distkv` on a node's directory, and returns its output. */
  runCommand(build: Build, name: string, ...args: ReadonlyArray<string>): string {
    const command = [build.program, ...args, "--data-dir", join(this.#home, name)]
    const { status, stderr, stdout } = spawnSync(process.execPath, command, { encoding: "utf8" })
    return status === 0 ? stdout : fail(`${args.join(" ")} failed on ${name} (${build.name}): ${stdout}${stderr}`)
  }

  async verify(name: string, { program }: Build = current): Promise<Verified> {
    const flags = ["--json", "--data-dir", join(this.#home, name)]
    return JSON.parse(await readOutput([process.execPath, program, "verify", ...flags]))
  }

  findUrl(name: string): string {
    return this.#find(name).url
  }

  request(name: string, target: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`${this.findUrl(name)}${target}`, { signal: AbortSignal.timeout(10_000), ...init })
  }

  async list(name: string, prefix: string, consistency: string = "linearizable"): Promise<ReadonlyArray<Entry>> {
    const found: Array<Entry> = []
    for (const query = new URLSearchParams({ prefix, consistency, limit: "1000" });;) {
      const reply = await this.request(name, `/v1/kv?${query.toString()}`)
      if (!reply.ok) fail(`${name} cannot list its keys: ${await reply.text()}`)
      const { entries, more } = await reply.json() as { readonly entries: ReadonlyArray<Entry>; readonly more: boolean }
      found.push(...entries)
      if (!more) return found
      query.set("after", entries.at(-1)!.key)
    }
  }

  async readStatus(name: string): Promise<Status> {
    return await (await this.request(name, "/v1/cluster")).json() as Status
  }

  async isReady(name: string): Promise<boolean> {
    for (const [id, { build, child }] of this.#nodes) if (!isAlive(child)) fail(`${id} (${build.name}) ended`)
    return (await this.request(name, "/readyz")).ok
  }

  /** The log of all its starts. */
  readLog(name: string): string {
    return readFileSync(logFileFor(join(this.#home, name)), "utf8")
  }

  /** The log of a running node since its start. */
  readRecentLog(name: string): string {
    return this.readLog(name).slice(this.#find(name).logStart)
  }

  describeMix(): string {
    return names.map((name) => `${name} ${this.#nodes.get(name)?.build.name ?? "stopped"}`).join(", ")
  }

  /** Starts a node, and waits only until it listens. */
  async start(name: string, build: Build, flags: ReadonlyArray<string> = []): Promise<void> {
    const { child, listening } = this.#spawn(name, build, flags)
    const logStart = this.readLog(name).length
    this.#nodes.set(name, { build, child, logStart, url: (await listening(limitMs)).http })
  }

  /** Starts a node, and waits until it is a voter, knows a leader, and has applied what is committed. */
  async launch(name: string, build: Build, flags: ReadonlyArray<string> = []): Promise<void> {
    await this.start(name, build, flags)
    await until(`${name} (${build.name}) is ready`, limitMs, async () => {
      if (!await this.isReady(name)) return undefined
      const { leader, members } = await this.readStatus(name)
      return leader !== null && members.some(({ id, voter }) => id === name && voter) || undefined
    }, 50)
    this.serving.add(name)
  }

  async stop(name: string): Promise<void> {
    const { build, child } = this.#find(name)
    this.serving.delete(name)
    this.#nodes.delete(name)
    child.kill("SIGTERM")
    await until(`${name} (${build.name}) stops`, 10_000, () => !isAlive(child) || undefined)
    if (child.exitCode !== 0) fail(`${name} (${build.name}) stopped with ${child.exitCode ?? child.signalCode}`)
  }

  /** Kills a node, so that this build must replay its log from the last checkpoint. */
  async crash(name: string, build: Build): Promise<void> {
    const killed = this.#find(name)
    this.serving.delete(name)
    this.#nodes.delete(name)
    await end(killed.child)
    const { log, state } = await this.verify(name, build)
    console.log(
      `${name}: ${build.name} replays the entries after ${state.applied} up to ${log.last} of ${killed.build.name}`
    )
    await this.launch(name, build)
  }

  /** Stops these nodes at once, and starts them with this build. */
  async recreate(build: Build, which: ReadonlyArray<string> = names): Promise<void> {
    await Promise.all(which.map((name) => this.stop(name)))
    await Promise.all(which.map((name) => this.launch(name, build)))
  }

  async transfer(to: string): Promise<void> {
    const headers = { "content-type": "application/json" }
    const reply = await this.request(to, "/v1/cluster/transfer", { method: "POST", headers, body: `{"to":"${to}"}` })
    if (!reply.ok) fail(`the transfer of leadership to ${to} failed: ${await reply.text()}`)
  }

  /** Starts an empty node that asks to join. Returns its log once it has ended. */
  async tryToJoin(build: Build): Promise<string> {
    const { child } = this.#spawn(late, build, await this.#makeJoinFlags(late))
    await until(`a node of ${build.name} gives up its join`, limitMs, () => !isAlive(child) || undefined)
    return this.readLog(late)
  }

  /** Starts a stopped node, and ends it once its log has this text. */
  async expectAtStart(name: string, build: Build, expected: string): Promise<void> {
    const before = this.readLog(name).length
    const { child } = this.#spawn(name, build, [])
    const read = (): string => this.readLog(name).slice(before)
    await until(`${name} says "${expected}"`, limitMs, () => read().includes(expected) || !isAlive(child) || undefined)
    await end(child)
    expectText(`${build.name} on the data of ${name}`, read(), expected)
  }

  #find(name: string): Node {
    return this.#nodes.get(name) ?? fail(`the node ${name} does not run`)
  }

  async #makeJoinFlags(name: string): Promise<ReadonlyArray<string>> {
    return ["--node-id", name, "--join", (await this.readStatus("n1")).members[0]!.address]
  }

  #spawn(name: string, { env, program }: Build, flags: ReadonlyArray<string>): SpawnedNode {
    return spawnNode({
      program: [process.execPath, program],
      dataDir: join(this.#home, name),
      env,
      flags: [
        ...["--raft", "127.0.0.1:0", "--http", "127.0.0.1:0"],
        ...["--election-timeout", "600ms", "--heartbeat", "100ms", "--disk-reserve", "0", ...flags]
      ]
    })
  }
}
