/**
 * Tests that a storage keeps the optional fields of its rows, which one with a column for each field may forget.
 */
import { type Identity, type Membership, MemoryStateStore } from "@distkv/core"
import { feature } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import * as Log from "../laws/LogSamples.ts"
import {
  checkpoint,
  event,
  law,
  membership,
  meta,
  opened,
  previous,
  rev,
  row,
  rowsOf,
  type StateStoreLaw
} from "../laws/StateSamples.ts"
import { clusterId } from "../laws/StateSnapshotLaws.ts"
import { expectEqual, reading } from "../laws/StoreLaw.ts"

/** With `Required`, a new field does not compile until it is tested here. */
const fullMembership: Required<Membership> = {
  ...membership,
  features: feature.past,
  upkeep: { expect: 3, changeCount: 0, changes: [] },
  origin: rev(1),
  level: 2
}

const ballot = { round: 2, by: Log.identity.incarnation }

const fullIdentity: Required<Identity> = {
  ...Log.identity,
  refused: "removed",
  pledge: { promised: ballot, accepted: { ballot, membership: fullMembership } },
  replacedBy: clusterId,
  declinedVote: true
}

export const identityFieldsLaw: Log.LogStoreLaw = Log.law(
  "an identity keeps its optional fields, such as the pledge",
  Effect.fnUntraced(function*(harness) {
    yield* Log.opened(harness, (store) => store.saveIdentity(fullIdentity))
    yield* expectEqual("the identity", (yield* Log.opened(harness, (store) => store.recover)).identity, fullIdentity)
  })
)

export const stateFieldsLaw: StateStoreLaw = law(
  "entries, events and the position keep their optional fields, such as the TTL",
  Effect.fnUntraced(function*(harness) {
    const [gone, kept] = [row("key0", "1", { ttl: 100 }), row("key1", "1", { ttl: 60_000 })]
    const history = [
      event(1, 0, { entry: gone }),
      event(1, 1, { entry: kept }),
      event(2, 0, { entry: null, previous: previous(1, { ttl: 100 }), expired: true })
    ]
    const position = meta(2, { keys: 1, leased: 1, digest: Number.MAX_SAFE_INTEGER, membership: fullMembership })
    const step = checkpoint(2, rowsOf([kept], [gone.key]), { meta: position, history })
    yield* opened(harness, (store) => store.checkpoint(step))
    const store = yield* harness.open
    yield* expectEqual("the position", yield* store.recover, position)
    yield* expectEqual("the entry", yield* reading(() => store.getUnsafe(kept.key)), kept)
    yield* expectEqual("the TTL in its metadata", yield* reading(() => store.metadataUnsafe(kept.key)?.ttl), kept.ttl)
    const [put, expiry] = yield* reading(() => [store.eventAtUnsafe(rev(1)), store.eventAtUnsafe(rev(2))])
    yield* expectEqual("the entry of an event", put?.entry, gone)
    yield* expectEqual("the TTL of a replaced entry", expiry?.previous?.ttl, gone.ttl)
    yield* expectEqual("the field expired of an event", expiry?.expired, true)
    if (store.past === undefined) return
    const model = new MemoryStateStore.MemoryState()
    model.checkpoint(step)
    yield* expectEqual("the snapshot", (yield* store.snapshot(clusterId))?.id, model.snapshot(clusterId)?.id)
  }, Effect.scoped)
)
