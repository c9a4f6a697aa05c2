/** The headers that describe the node, in every reply to a known caller. */
import type { Revision, ServiceError } from "@distkv/core"
import type { NodeSummary } from "@distkv/core/internal"
import type { HeaderLines } from "../protocol/Head.ts"

export class NodeView {
  readonly #summary: () => NodeSummary | null
  /** The summary from which the lines were made. */
  #shown: NodeSummary | null = null
  #lines: HeaderLines = ""

  constructor(summary: () => NodeSummary | null) {
    this.#summary = summary
  }

  /** The `Distkv-*` headers. Without `revision`, they contain the node's current one. */
  headers(revision?: Revision): HeaderLines {
    const summary = this.#summary()
    if (summary !== null) this.#show(summary)
    const shown = revision ?? summary?.revision
    return shown === undefined ? this.#lines : `${this.#lines}Distkv-Revision: ${shown}\r\n`
  }

  /** The headers for a failure, with the revision of the error if it has one. */
  failureHeaders(error: ServiceError): HeaderLines {
    if (error._tag === "Unauthorized") return ""
    return this.headers(error._tag === "KeyNotFound" || error._tag === "CompareFailed" ? error.revision : undefined)
  }

  #show(summary: NodeSummary): void {
    const before = this.#shown
    const { clusterId, leader, nodeId, term } = summary
    if (before !== null && before.term === term && before.leader === leader && before.clusterId === clusterId) return
    this.#shown = summary
    this.#lines = `Distkv-Term: ${term}\r\nDistkv-Served-By: ${nodeId}\r\n` +
      (clusterId === null ? "" : `Distkv-Cluster: ${clusterId}\r\n`) +
      (leader === null ? "" : `Distkv-Leader: ${leader}\r\n`)
  }
}
