/** The programs of the replicas, made from the manual's own text. */
import { repository } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { bullWorker } from "./BullJobs.ts"
import { timedWorkers } from "./TimedJobs.ts"

/** With the defaults, history and log would grow for hours before they level off. */
const smallHistory = "settings: { limits: { historyRevisions: 10_000, logEntries: 5000 } },"
const importPerform = 'import { perform } from "./perform.ts"\n'

const read = (file: string): string => readFileSync(join(repository, file), "utf8")

/** In `code`, `$&` stands for what it replaces. */
export const edit = (source: string, place: string | RegExp, code: string): string => {
  const edited = source.replace(place, code)
  if (edited === source) throw new Error(`the program no longer contains ${place}`)
  return edited
}

/** `examples/mailer`, with Redis' protocol, and with the workers of BullMQ and of the timed jobs. */
export const makeMailer = (isLong: boolean): string => {
  const edits = [
    ["await open({", `$& redis: { port: Number(process.env.REDIS_PORT) }, ${isLong ? smallHistory : ""}`],
    ["// The schedule.", `${timedWorkers}${bullWorker}$&`],
    ["...jobsEnded", "$&, bull.close().then(() => connection.quit())"]
  ] as const
  return edits.reduce(
    (source, [place, code]) => edit(source, place, code),
    importPerform + read("examples/mailer/main.ts")
  )
}

/** The README's program for three replicas. Its handler performs the timed job that the mail's address names. */
export const makeReadmeProgram = (concurrency?: number): string => {
  const blocks = [...read("README.md").matchAll(/^```ts\n(.*?)^```/gms)].map(([, code]) => code!)
  const app = read("examples/readme/app.ts")
  const source = edit(app, /^const kv = await open.*\n/m, blocks.find((code) => code.includes("PEERS"))!)
  const options = concurrency === undefined ? "" : `, { concurrency: ${concurrency} }`
  return importPerform + edit(source, 'console.log("mail to", data.to)', `perform(data.to.split("@")[0])${options}`)
}
