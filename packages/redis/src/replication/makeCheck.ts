import type { Shutdown } from "@distkv/core"
import { Effect } from "effect"
import type { DrainingPeers, StopOptions } from "../connections/DrainingPeers.ts"
import type { Forwarder } from "../connections/Forwarder.ts"
import type { ForeignKeys } from "./ForeignKeys.ts"
import type { OwnerReports } from "./OwnerReports.ts"
import type { Parts } from "./Parts.ts"
import { StatusPace } from "./StatusPace.ts"
import type { Succession } from "./Succession.ts"

export interface CheckedParts extends Parts {
  readonly foreignKeys: ForeignKeys
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly forwarder: Forwarder
  readonly peers: DrainingPeers
  readonly reports: OwnerReports
  readonly stop: StopOptions
  readonly succession: Succession
}

const checkMs = 250

/** Makes one step of a replica's regular checks, with the pause before it. */
export const makeCheck = (parts: CheckedParts): Effect.Effect<unknown, Shutdown> => {
  const { clock, findBackend, foreignKeys, fork, forwarder, health, kv, maxMemory, now, peers } = parts
  const { replayer, reports, room, stop, succession } = parts
  const pace = new StatusPace()
  const checkStatus = Effect.flatMap(kv.status, (status) => {
    pace.noteStatus(status)
    succession.check(status)
    const lacksOwner = forwarder.owner === null && succession.problem !== null
    const warnings = [...clock.check(status, forwarder.owner, lacksOwner), ...maxMemory.takeWarnings()]
    for (const warning of warnings) fork(Effect.logWarning(warning))
    const isLoading = replayer.isLoading || clock.isVoterLoading
    const isOwnerComing = status.ready.leader && (forwarder.awaitsWelcome || isLoading)
    forwarder.checkLimits(isOwnerComing ? null : succession.problem)
    return foreignKeys.check(status.revision)
  })
  return Effect.flatMap(Effect.sleep(checkMs), () => {
    const summary = findBackend().summary()
    reports.check((summary?.revision ?? 0) + forwarder.answered)
    peers.announce(forwarder.size)
    const isTroubled = succession.problem !== null || replayer.isLoading || health.isPolling || room.isLow ||
      clock.hasJumped || stop.expectsClose()
    if (pace.isDue(now(), summary, forwarder.owner, isTroubled)) return checkStatus
    forwarder.checkLimits(null)
    return Effect.void
  })
}
