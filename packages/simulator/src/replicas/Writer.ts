/** Writes through random replicas all the time, and checks in the end that no acknowledged write is lost. */
import { DistKv } from "@distkv/core"
import { Effect, Exit, Stream } from "effect"
import type { Prng } from "../world/Prng.ts"
import type { ReplicaWorld } from "./ReplicaWorld.ts"

export class Writer {
  readonly acknowledged: Array<string> = []
  /** The longest time between two acknowledgements, in milliseconds. */
  longestGapMs = 0
  private readonly replicas: ReplicaWorld
  private readonly random: Prng
  private sent = 0
  private lastAt: number | null = null
  private isOver = false

  constructor(replicas: ReplicaWorld, everyMs: number) {
    this.replicas = replicas
    this.random = replicas.world.random.fork("writer")
    const repeat = () =>
      replicas.world.after(everyMs, () => {
        if (this.isOver) return
        this.write()
        repeat()
      })
    repeat()
  }

  /** Ends the writes, and reads them all. */
  verify(): void {
    const { replicas } = this
    this.isOver = true
    const acknowledged = [...this.acknowledged]
    const entries = replicas.call(
      this.random.pick(replicas.all).id,
      (kv) => Stream.runCollect(kv.entries({ prefix: "w/", keysOnly: true, timeout: "30 seconds" }))
    )
    const stored = new Set(entries.map(({ key }): string => key))
    const lost = acknowledged.filter((key) => !stored.has(key))
    if (lost.length > 0) replicas.world.violate("I67", `${lost.length} acknowledged writes are lost, first ${lost[0]}`)
    replicas.check()
  }

  private write(): void {
    const { replicas } = this
    const serving = replicas.all.filter(({ isPaused, services }) => services !== null && !isPaused)
    if (serving.length === 0) return
    const node = this.random.pick(serving)
    const { host } = node
    const key = `w/${++this.sent}`
    node.fork(DistKv.use((kv) => Effect.asVoid(kv.set(key, ""))))?.addObserver((exit) => {
      if (!Exit.isSuccess(exit) || host?.isDead !== false) return
      this.acknowledged.push(key)
      this.longestGapMs = Math.max(this.longestGapMs, replicas.now - (this.lastAt ?? replicas.now))
      this.lastAt = replicas.now
    })
  }
}
