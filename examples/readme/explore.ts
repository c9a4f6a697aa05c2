import { explore } from "distkv/promises/testing" // for Effect: "distkv/testing"

await explore(() => ({
  service: (kv) => async () => (await kv.increment("visits")).value,
  actions: { visit: (count) => count().catch(count) }, // the bug: it retries any error
  model: { initial: 0, visit: (sum) => [sum + 1, sum + 1] } // next state, and answer
}), { seed: 1 })
