import * as distkv from "distkv/promises"
import { exercise } from "./exercise.mjs"

const kv = await distkv.open({ dataDir: "./data", shared: true })

export const routes = {
  "/api/exercise": () => exercise(distkv, `exercises/${crypto.randomUUID()}`),
  "/api/visits": async () => {
    const { value } = await kv.collection("counters/").update("visits", (visits) => visits + 1, { initial: 0 })
    return JSON.stringify({ visits: value })
  }
}
