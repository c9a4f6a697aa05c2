import { type Property, simulate, SimulationFailed } from "distkv/testing"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { TicketShop } from "./TicketShop.ts"

const property = (): Property<TicketShop["Service"]> => {
  const promised = new Map<number, string>()
  let calls = 0
  return {
    client: Effect.fnUntraced(function*(shop) {
      const customer = `customer ${++calls}`
      const seat = yield* shop.buy(customer)
      assert.isFalse(promised.has(seat), `seat ${seat} was sold twice`)
      promised.set(seat, customer)
    }),
    verify: Effect.fnUntraced(function*(shop) {
      const sold = yield* shop.sold
      assert.isAbove(promised.size, 0)
      for (const [seat, customer] of promised) assert.strictEqual(sold.get(seat), customer)
    })
  }
}

it("sells each seat once", () => {
  assert.doesNotThrow(() => simulate({ tag: TicketShop, service: TicketShop.layer, property, seeds: 8, faultMs: 3000 }))
})

it("without its guard it does not, and the simulation names the seed", () => {
  const careless = () => simulate({ tag: TicketShop, service: TicketShop.layerCareless, property })
  assert.throws(careless, SimulationFailed, /seat \d+ was sold twice[^]*replay: simulate\(\{ only: \d+/)
})
