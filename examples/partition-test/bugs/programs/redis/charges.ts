/** A BullMQ worker that charges cards. Bug: each attempt of a job draws a new idempotency key. */
import { Queue, Worker } from "bullmq"
import { randomUUID } from "node:crypto"

const connection = { url: process.env["REDIS_URL"]! }

export const charges = new Queue<number>("charges", { connection })

new Worker<number>("charges", async ({ data }) => {
  // The job's id would not do: ioredis sends an `add` again if it has lost the reply, which makes a second job.
  const key = process.env["BUG"] ? randomUUID() : `order-${data}`
  await fetch(`${process.env["BANK"]}/charges/${data}`, { method: "POST", headers: { "idempotency-key": key } })
}, { connection }).on("error", (error) => console.error(String(error)))
