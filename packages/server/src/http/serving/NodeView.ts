/** The headers that describe the node, in every reply. */
import type { DistKv, Revision, ServiceError } from "@distkv/core"
import { directCalls, type NodeSummary } from "@distkv/core/internal"
import { Exit } from "effect"
import type { HeaderLines } from "../protocol/Head.ts"
import type { Serving } from "./Serving.ts"

/**
 * An embedded node is asked for each reply. Any other service is asked once per turn of the event loop. If it takes
 * longer to answer, the previous status is used until then.
 */
export class NodeView {
  readonly #kv: typeof DistKv.Service
  readonly #run: Serving["run"]
  readonly #direct: (() => NodeSummary) | undefined
  /** Null before the first status; the last one after the node is closed. */
  #summary: NodeSummary | null = null
  #lines: HeaderLines = ""
  #fresh = false

  constructor(kv: typeof DistKv.Service, run: Serving["run"]) {
    this.#kv = kv
    this.#run = run
    this.#direct = directCalls(kv)?.summary
  }

  /** The `Distkv-*` headers. Without `revision`, they contain the node's current one. */
  headers(revision?: Revision): HeaderLines {
    if (this.#direct === undefined) this.#refresh()
    else this.#take(this.#direct())
    const shown = revision ?? this.#summary?.revision
    return shown === undefined ? this.#lines : `${this.#lines}Distkv-Revision: ${shown}\r\n`
  }

  /** The headers for a failure, with the revision of the error if it has one. */
  failureHeaders(error: ServiceError): HeaderLines {
    return this.headers(error._tag === "KeyNotFound" || error._tag === "CompareFailed" ? error.revision : undefined)
  }

  #refresh(): void {
    if (this.#fresh) return
    this.#fresh = true
    const fiber = this.#run(this.#kv.status)
    const exit = fiber.pollUnsafe()
    if (exit === undefined) {
      fiber.addObserver((exit) => {
        if (Exit.isSuccess(exit)) this.#take(exit.value)
        this.#fresh = false
      })
    } else {
      if (Exit.isSuccess(exit)) this.#take(exit.value)
      setImmediate(() => {
        this.#fresh = false
      })
    }
  }

  #take(summary: NodeSummary): void {
    const before = this.#summary
    this.#summary = summary
    const { clusterId, leader, nodeId, term } = summary
    if (before !== null && before.term === term && before.leader === leader && before.clusterId === clusterId) return
    this.#lines = `Distkv-Term: ${term}\r\nDistkv-Served-By: ${nodeId}\r\n` +
      (clusterId === null ? "" : `Distkv-Cluster: ${clusterId}\r\n`) +
      (leader === null ? "" : `Distkv-Leader: ${leader}\r\n`)
  }
}
