/** The health checks `/livez` and `/readyz`. */
import { snapshotText } from "@distkv/core/internal"
import { Effect, Result } from "effect"
import type { Shared } from "../serving/Serving.ts"

export interface Probe {
  readonly ok: boolean
  readonly text: string
}

/** The process is alive unless its node has stopped permanently. This does not depend on the quorum. */
export const live = (shared: Shared): Probe =>
  shared.state.stopped ? { ok: false, text: "the node has stopped\n" } : { ok: true, text: "ok\n" }

/**
 * The node is ready if all checks pass. They use only local state, so a probe causes no quorum round. When the server
 * closes, readiness becomes false first.
 */
export const ready = (shared: Shared, verbose: boolean): Effect.Effect<Probe> =>
  Effect.map(Effect.result(shared.status), (status) => {
    const checks = Result.isFailure(status)
      ? { leader: false, applied: false, storage: false, open: false, member: true }
      : status.success.ready
    const all = Object.entries({ ...checks, open: checks.open && !shared.state.draining && !shared.state.stopped })
    const failed = all.filter(([, holds]) => !holds).map(([name]) => name)
    const ok = failed.length === 0
    const arriving = Result.isSuccess(status) ? status.success.snapshot ?? null : null
    const reasonOf = (name: string) => {
      if (name === "voters") return ": waiting until the cluster has all its voters"
      return name === "applied" && arriving !== null ? `: receiving a snapshot, ${snapshotText(arriving)}` : ""
    }
    const text = verbose
      ? all.map(([name, holds]) => (holds ? `[+]${name} ok\n` : `[-]${name} failed${reasonOf(name)}\n`)).join("")
      : ok
      ? "ok\n"
      : `not ready: ${failed.join(", ")}\n`
    return { ok, text }
  })
