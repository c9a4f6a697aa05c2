import { type Checks, explore, program } from "@distkv/promises/testing"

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

await explore(() => ({
  service: program<{ size: number }>(new URL("./app.mts", import.meta.url)),
  setup: (kv) => kv.set("a", "1"),
  actions: {
    visit: async (app) => (await app.fetch("/visits")).status + app.module.size,
    // @ts-expect-error The app is inferred.
    wrong: (app) => app.module.missing
  }
}))
