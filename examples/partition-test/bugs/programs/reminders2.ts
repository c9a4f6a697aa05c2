/** Renames its queue. Bug: no worker is left for the jobs that wait in the old one. */
import { kv } from "./store.ts"

export const reminders = kv.queue<number>("reminders")

for (const queue of process.env["BUG"] ? [reminders] : [reminders, kv.queue<number>("mails")]) {
  queue.work(({ data }) => kv.set(`sent/${data}`, ""))
}
