import * as distkv from "distkv/promises"
import { exercise, makeHandlers } from "./exercise.mjs"

const kv = await distkv.open({ dataDir: "./data", shared: true })
const { report, sendMail } = makeHandlers(kv, "original")
kv.queue("mails").work(sendMail, { replace: true })
kv.cron("report", "* * * * * *", report)

export const routes = {
  "/api/exercise": () => exercise(distkv, `exercises/${crypto.randomUUID()}`),
  "/api/visits": async () => {
    const { value } = await kv.collection("counters/").update("visits", (visits) => visits + 1, { initial: 0 })
    return JSON.stringify({ visits: value })
  }
}
