import { type App, explore, program } from "distkv/promises/testing"

const visit = async (app: App) => (await app.fetch("/visits", { method: "POST" })).json()

await explore(() => ({
  service: program("./app.ts"),
  actions: { visit: (app) => visit(app).catch(() => visit(app)) }, // the bug: it retries any error
  model: { initial: 0, visit: (sum) => [sum + 1, sum + 1] } // next state, and answer
}), { seed: 1 })
