/** Two processes on LMDB and one on the SQLite example run `projects/own-layers/replica.mjs` through kills. */
import { drawPort, end, endAll, isAlive, start, until, Violation } from "@distkv/harness"
import assert from "node:assert/strict"
import type { ChildProcess } from "node:child_process"
import { readFileSync } from "node:fs"
import type { Project } from "./Project.ts"

const limitMs = 180_000

interface Taken {
  readonly number: number
  readonly id: string
}

interface Answers {
  readonly lead: unknown
  readonly stop: unknown
  readonly metrics: Readonly<Record<"snapshotsInstalled" | "snapshotSentBytes" | "snapshotsFailed", number>>
  readonly audit: Readonly<Record<"count" | "watched" | "done", number>> & { readonly taken: Record<string, string> }
}

interface Message {
  readonly taken?: Taken
  readonly answer?: unknown
  readonly error?: string
}

class Replica {
  /** The acknowledged transactions of all its processes. */
  readonly taken: Array<Taken> = []
  readonly #project: Project
  readonly #options: { readonly name: string }
  #child!: ChildProcess
  #reply: Message | undefined

  constructor(project: Project, options: { name: string; port: number; peers: ReadonlyArray<string>; secret: string }) {
    this.#project = project
    this.#options = options
  }

  get #log(): string {
    return this.#project.path(`${this.#options.name}.log`)
  }

  async start(): Promise<void> {
    const cwd = this.#project.directory
    this.#child = start([process.execPath, "replica.mjs", JSON.stringify(this.#options)], this.#log, { cwd })
    this.#child.on("message", (message: Message) => {
      if (message.taken === undefined) this.#reply = message
      else this.taken.push(message.taken)
    })
    await this.#awaitReply()
  }

  kill(): Promise<void> {
    this.#expectAlive()
    return end(this.#child)
  }

  /** Asks again if the call fails, as it may during an election. */
  ask<Question extends keyof Answers>(question: Question): Promise<Answers[Question]> {
    return until(`${this.#options.name} answers ${question}`, limitMs, async () => {
      this.#child.send(question)
      const { answer = null, error } = await this.#awaitReply()
      if (error !== undefined) throw new Error(error)
      return answer as Answers[Question]
    })
  }

  async awaitCommits(count: number): Promise<void> {
    const goal = this.taken.length + count
    await this.#until(`commits ${count} transactions`, () => this.taken.length >= goal || undefined)
  }

  #awaitReply(): Promise<Message> {
    this.#reply = undefined
    return this.#until("replies", () => this.#reply)
  }

  #until<A>(condition: string, poll: () => A | undefined): Promise<A> {
    return until(`${this.#options.name} ${condition}`, limitMs, () => {
      this.#expectAlive()
      return poll()
    })
  }

  #expectAlive(): void {
    if (!isAlive(this.#child)) {
      throw new Violation(`${this.#options.name} has ended:\n${readFileSync(this.#log, "utf8")}`)
    }
  }
}

/** It tries again if the log was still there, or an election has let the third replica send the snapshot. */
const expectSnapshot = async (sender: Replica, receiver: Replica, third: Replica): Promise<void> => {
  for (let attempt = 1; attempt <= 6; attempt++) {
    await sender.ask("lead")
    await receiver.kill()
    await sender.awaitCommits(20 + 20 * attempt)
    const { snapshotSentBytes } = await third.ask("metrics")
    await receiver.start()
    await receiver.awaitCommits(5)
    const { snapshotsFailed, snapshotsInstalled } = await receiver.ask("metrics")
    assert.equal(snapshotsFailed, 0)
    if (snapshotsInstalled > 0 && (await third.ask("metrics")).snapshotSentBytes === snapshotSentBytes) return
  }
  throw new Violation("no snapshot of the other storage was installed")
}

const expectAllWork = async (replicas: ReadonlyArray<Replica>): Promise<void> => {
  await replicas[0]!.ask("stop")
  for (const replica of replicas) {
    const { count, taken } = await until("each number is watched, and its job is done", limitMs, async () => {
      const audit = await replica.ask("audit")
      assert.deepEqual([audit.watched, audit.done], [audit.count, audit.count])
      return audit
    }, 1000)
    assert.equal(Object.keys(taken).length, count)
    const lost = replicas.flatMap((one) => one.taken).filter(({ id, number }) => taken[`taken/${number}`] !== id)
    assert.deepEqual(lost, [])
  }
}

export const checkMixedStorages = async (project: Project): Promise<void> => {
  const ports = [await drawPort(), await drawPort(), await drawPort()]
  const shared = { peers: ports.map((port) => `127.0.0.1:${port}`), secret: crypto.randomUUID() }
  const make = (name: string, i: number): Replica => new Replica(project, { ...shared, name, port: ports[i]! })
  const all = [make("sqlite", 0), make("lmdb1", 1), make("lmdb2", 2)] as const
  const [sqlite, lmdb, third] = all
  try {
    await Promise.all(all.map((replica) => replica.start()))
    await sqlite.awaitCommits(5)
    await expectSnapshot(lmdb, sqlite, third)
    await expectSnapshot(sqlite, lmdb, third)
    for (const victims of [[sqlite], [third], [sqlite, lmdb], all] as const) {
      await victims[0].ask("lead")
      await victims[0].awaitCommits(5)
      await Promise.all(victims.map((replica) => replica.kill()))
      await Promise.all(victims.map((replica) => replica.start()))
      await Promise.all(all.map((replica) => replica.awaitCommits(5)))
    }
    await expectAllWork(all)
  } finally {
    await endAll()
  }
}
