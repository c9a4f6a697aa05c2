import { report, sendMail } from "./lib/server/handlers.js"
import { kv } from "./lib/server/kv.js"

export const init = () => {
  kv.queue("mails").work(sendMail, { replace: true })
  kv.cron("report", "* * * * * *", report)
}
