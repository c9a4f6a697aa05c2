/** A credential whose share is used up, over HTTP and etcd's protocol. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import { Ticket } from "../../src/access/admission/Ticket.ts"
import { onEtcd } from "../etcd/Etcd.ts"

const patient = { timeout: 60_000 }

/** The account of the credential that makes this call. */
const findAccount = Effect.fnUntraced(function*(call: Effect.Effect<unknown, unknown>) {
  const take = vi.spyOn(Ticket.prototype, "take")
  yield* Effect.addFinalizer(() => Effect.sync(() => take.mockRestore()))
  yield* call
  const first = take.mock.contexts[0] as Ticket
  first.close()
  return first.account
})

const useUpShare = Effect.fnUntraced(function*(call: Effect.Effect<unknown, unknown>) {
  const flood = new Ticket(yield* findAccount(call))
  for (const pool of ["lightCalls", "otherCalls"] as const) while (flood.take(pool, 1) === null) continue
})

const fetchStatus = async (url: string, method: string): Promise<number> => {
  const reply = await fetch(`${url}?timeout=60s`, { method })
  await reply.arrayBuffer()
  return reply.status
}

// fails-with: http-has-no-reserve
it.live("a full share still renews and revokes its lease over HTTP", () =>
  onEtcd(function*({ kv, url }) {
    const ask = (method: string, path: string) => Effect.promise(() => fetchStatus(`${url}/v1/${path}`, method))
    const { id } = yield* kv.leases.grant({ ttl: "1h" }, patient)
    yield* useUpShare(ask("PUT", "kv/k"))
    const calls = [ask("PUT", "kv/k"), ask("POST", `leases/${id}/keepalive`), ask("DELETE", `leases/${id}`)]
    assert.deepStrictEqual(yield* Effect.all(calls), [429, 200, 200])
  }))

// fails-with: renewals-wait-behind-a-flood
it.live("a renewal over HTTP does not wait for the credential's other requests to get their time", () =>
  onEtcd(function*({ kv, url }) {
    const { id } = yield* kv.leases.grant({ ttl: "1h" }, patient)
    const renew = Effect.promise(() => fetchStatus(`${url}/v1/leases/${id}/keepalive`, "POST"))
    const { slices } = yield* findAccount(renew)
    let isRenewed = false
    let left = 100_000
    // Each takes a whole slice, and so a turn of the event loop.
    const work = (): void => {
      left--
      if (!isRenewed) slices.charge(10)
    }
    for (let i = left; i > 0; i--) slices.run(work)
    assert.strictEqual(yield* renew, 200)
    isRenewed = true
    assert.isAbove(left, 0)
  }))

// fails-with: etcd-has-no-reserve
it.live("a full share still renews and revokes its lease over etcd's protocol", () =>
  onEtcd(function*({ call, kv, open }) {
    const { id: ID } = yield* kv.leases.grant({ ttl: "1h" }, patient)
    const put = call("KV.Put", { key: "k", value: "v" })
    yield* useUpShare(put)
    assert.include((yield* Effect.flip(put)).details, "too many requests")
    const renewals = yield* open("Lease.LeaseKeepAlive")
    yield* renewals.send({ ID })
    assert.strictEqual((yield* renewals.next).TTL, 3600)
    yield* call("Lease.LeaseRevoke", { ID })
    assert.strictEqual((yield* Effect.flip(kv.leases.keepAlive(ID, patient)))._tag, "LeaseNotFound")
  }))
