import { report, sendMail } from "./handlers"
import { kv } from "./kv"

kv.queue("mails").work(sendMail, { replace: true })
kv.cron("report", "* * * * * *", report)
