/** The version before `reminders2.ts`. */
import { kv } from "./store.ts"

export const reminders = kv.queue<number>("mails")

reminders.work(({ data }) => kv.set(`sent/${data}`, ""))
