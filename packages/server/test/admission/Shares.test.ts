import { Unauthorized } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Account } from "../../src/access/admission/Account.ts"
import { makePools, type Resource } from "../../src/access/admission/Limits.ts"
import type { Standing } from "../../src/access/admission/Pool.ts"
import { Ticket } from "../../src/access/admission/Ticket.ts"
import { TimeSlices } from "../../src/access/admission/TimeSlices.ts"

const newNode = () => {
  const pools = makePools({ maxBodyBytes: 1600, maxReplyBytes: 1600, maxValueBytes: 1 })
  return { pools, ticketFor: (standing: Standing) => new Ticket(new Account(standing, standing, pools)) }
}

/** Takes one after the other until it is refused, and returns their number. */
const exhaust = (ticket: Ticket, resource: Resource, isLenient = false): number => {
  let taken = 0
  while (ticket.take(resource, 1, isLenient) === null) taken++
  return taken
}

describe("a limit", () => {
  it("gives each credential at most as much as stays free, without the admins' eighth", () => {
    const { ticketFor } = newNode()
    const taken = [1, 2, 3].map(() => exhaust(ticketFor("credential"), "bodyBytes"))
    assert.deepStrictEqual(taken, [700, 350, 175])
    assert.strictEqual(exhaust(newNode().ticketFor("admin"), "bodyBytes"), 800)
    assert.strictEqual(exhaust(newNode().ticketFor("credential"), "bodyBytes", true), 1050)
    assert.strictEqual(exhaust(newNode().ticketFor("anonymous"), "bodyBytes", true), 100)
  })

  // fails-with: no-reserve-for-admins
  it("has room for an admin, however many others have filled it", () => {
    const { pools, ticketFor } = newNode()
    for (const [resource, { limit, mode }] of Object.entries(pools)) {
      if (mode === "firstCome") continue
      for (let i = 0; i < 50; i++) exhaust(ticketFor("credential"), resource as Resource, true)
      assert.isAtLeast(exhaust(ticketFor("admin"), resource as Resource), limit / 16, resource)
    }
  })

  it("admits no more watches than a small heap holds, and still has room for an admin", () => {
    const fill = (heapMiB: number) => {
      const pools = makePools({}, heapMiB * 1024 * 1024)
      const standings = ["credential", "credential", "admin"] as const
      return standings.map((standing) => exhaust(new Ticket(new Account(standing, standing, pools)), "watches"))
    }
    assert.deepStrictEqual(fill(304), [87_500, 2211, 12_816])
    assert.deepStrictEqual(fill(472), [87_500, 43_750, 34_375])
  })

  it("lets a single reply exceed it, but no body and nothing of a stranger", () => {
    assert.isNull(newNode().ticketFor("credential").take("replyBytes", 5000))
    assert.isNull(newNode().ticketFor("credential").take("bodyBytes", 1600))
    assert.include(newNode().ticketFor("admin").take("bodyBytes", 1601)?.message, "bytes in request bodies")
    assert.isNotNull(newNode().ticketFor("anonymous").take("replyBytes", 101))
  })
})

describe("a ticket", () => {
  it("gives back no more than it holds, and everything when it closes", () => {
    const { pools, ticketFor } = newNode()
    const [first, second] = [ticketFor("admin"), ticketFor("admin")]
    for (const ticket of [first, second]) for (const name of ["watches", "lists"] as const) ticket.take(name, 5)
    first.give("watches", 2)
    first.give("lists", 9)
    assert.deepStrictEqual([pools.watches.used, pools.lists.used], [8, 5])
    first.close()
    first.take("watches", 1)
    first.give("watches")
    assert.deepStrictEqual([pools.watches.used, pools.lists.used], [5, 5])
    assert.isTrue(first.account.held.every((held) => held === 0))
  })

  it("is told of a revocation while it is open", () => {
    const { account } = newNode().ticketFor("credential")
    const told: Array<number> = []
    const tickets = Array.from({ length: 6 }, () => new Ticket(account))
    tickets.forEach((ticket, i) =>
      ticket.whenRevoked(() => {
        told.push(i)
        ticket.close()
      })
    )
    for (const i of [0, 2, 5]) tickets[i]!.close()
    for (let i = 0; i < 2; i++) account.revoke(new Unauthorized({ message: "revoked" }))
    return new Promise((resolve) => setImmediate(resolve)).then(() => assert.sameMembers(told, [1, 3, 4]))
  })
})

// fails-with: works-without-a-pause
it("work beyond a credential's slice waits for the next turn, and keeps its order", async () => {
  const slices = new TimeSlices()
  const done: Array<number> = []
  for (let i = 0; i < 3; i++) {
    slices.run(() => {
      done.push(i)
      slices.charge(10)
    })
  }
  for (const expected of [[0], [0, 1], [0, 1, 2]]) {
    assert.deepStrictEqual(done, expected)
    await new Promise((resolve) => setImmediate(resolve))
  }
})

it("progress slows down with the number of watches that ask for it, to one message in three seconds", () => {
  const { account } = newNode().ticketFor("credential")
  const paced = (watches: number, askedMs: number) =>
    Object.assign(account, { progressWatches: watches }).paceProgress(askedMs)
  assert.deepStrictEqual([paced(1, 1), paced(500, 1), paced(500, 900), paced(50_000, 1)], [1, 500, 900, 3000])
  assert.strictEqual(paced(50_000, 60_000), 60_000)
})
