/** A list as a queue, with node-redis. Bug: `RPOP` removes a job before it is done, so a crash loses it. */
import { setTimeout as sleep } from "node:timers/promises"
import { redis } from "./client.ts"

export const add = (mail: number): Promise<unknown> => redis.lPush("mails", String(mail))

const sendNext = async (): Promise<void> => {
  const mail = await (process.env["BUG"] ? redis.rPop("mails") : redis.lMove("mails", "mails", "RIGHT", "LEFT"))
  if (mail === null) return await sleep(1000)
  await fetch(`${process.env["MAILER"]}/${mail}`, { method: "POST" })
  if (!process.env["BUG"]) await redis.lRem("mails", 0, mail)
}

const work = async (): Promise<never> => {
  while (true) await sendNext().catch(() => sleep(1000))
}

void work()
