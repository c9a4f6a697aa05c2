/** Makes the reports of one engine, between its batches. It changes nothing, and no call of it takes long. */
import type { ServerState } from "../state/ServerState.ts"
import { isAboutMemory, listFindings } from "./Findings.ts"
import { KeyWalk } from "./KeyWalk.ts"
import { listClients, listSlowest } from "./Listings.ts"
import { type MemoryUse, type RedisDetails, type RedisReport, toText } from "./Report.ts"

export interface InspectionRequest {
  /** `nextKeys` only goes on with the walk over the keys. */
  readonly wanted: "findings" | "details" | "nextKeys"
  /** Redis' time. */
  readonly time: number
}

export interface Inspection {
  /** Null for `nextKeys`. */
  readonly report: RedisReport | null
  /** True while a walk needs further calls. */
  readonly isWalking: boolean
}

const keysPerSlice = 1000
/** The least pause between two walks: for an open page, and for a finding alone. */
const restMs = { details: 2000, findings: 60_000 }
/** The pause grows with the keys, so that walks take at most a few percent of the thread's time. */
const restMsPerKey = 0.03
/** A result is outdated when the keys' memory differs from it by this share. */
const outdatedShare = 0.25

class Inspector {
  readonly #server: ServerState
  #walk: KeyWalk | null = null
  #use: MemoryUse | null = null
  /** The used memory when the last finished walk began. Unlike that walk's sum, it includes the scripts. */
  #usedThen = 0
  /** The same for the running walk. */
  #usedAtStart = 0

  constructor(server: ServerState) {
    this.#server = server
  }

  inspect({ time, wanted }: InspectionRequest, isDiskLow: boolean): Inspection {
    if (wanted === "nextKeys") return { report: null, isWalking: this.#advance(time) }
    const server = this.#server
    const find = () => listFindings({ server, now: time, isDiskLow, use: this.#isCurrent ? this.#use : null })
    let findings = find()
    if (this.#walk === null && (wanted === "details" || findings.some(isAboutMemory)) && this.#isDue(time, wanted)) {
      this.#walk = new KeyWalk(server.keyspace.databases)
      this.#usedAtStart = server.memory.used
      if (!this.#advance(time)) findings = find()
    }
    const details = wanted === "details" ? this.#describe(time) : null
    return { report: { findings, details }, isWalking: this.#walk !== null }
  }

  get #isCurrent(): boolean {
    return Math.abs(this.#server.memory.used - this.#usedThen) <= outdatedShare * this.#usedThen
  }

  #isDue(time: number, wanted: keyof typeof restMs): boolean {
    if (this.#use === null || !this.#isCurrent) return true
    return Math.abs(time - this.#use.at) >= Math.max(restMs[wanted], restMsPerKey * this.#server.stats().keys)
  }

  /** Returns whether keys remain. */
  #advance(time: number): boolean {
    if (this.#walk?.advance(keysPerSlice) === true) {
      this.#use = this.#walk.finish(time)
      this.#usedThen = this.#usedAtStart
      this.#walk = null
    }
    return this.#walk !== null
  }

  #describe(at: number): RedisDetails {
    const server = this.#server
    const { clients: connections, commands, hits, keys, misses, unknownCommands } = server.stats()
    return {
      at,
      keys,
      usedMemory: server.memory.used,
      maxMemory: server.memory.maxMemory,
      policy: server.options.policy,
      connections,
      commands,
      hits,
      misses,
      memory: this.#use,
      slowest: listSlowest(server.activity.slowLog),
      clients: listClients(server),
      unknownCommands: unknownCommands.map(toText)
    }
  }
}

const inspectors = new WeakMap<ServerState, Inspector>()

/** The inspector of an engine, which keeps its last walk. */
export const inspectorOf = (server: ServerState): Inspector =>
  inspectors.get(server) ?? inspectors.set(server, new Inspector(server)).get(server)!
