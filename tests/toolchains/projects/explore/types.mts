import { type Checks, explore } from "@distkv/promises/testing"

const report = await explore(({ note }) => ({
  service: async (kv) => kv.collection<number>("numbers/"),
  actions: {
    add: (numbers, n) => numbers.set("sum", n),
    // @ts-expect-error The service is inferred.
    wrong: (numbers) => numbers.set("sum", "text")
  },
  model: { initial: 0, add: (sum, n) => [sum + n] },
  // @ts-expect-error The service is inferred.
  verify: (numbers) => note(numbers.missing)
}))
export const succeeded: number = report.actions.add.succeeded

// @ts-expect-error There is no action "ad".
await explore((_: Checks) => ({
  service: (kv) => kv,
  actions: { add: (kv) => kv.increment("sum") },
  model: {
    initial: 0,
    ad: (sum: number) => [sum + 1]
  }
}))
