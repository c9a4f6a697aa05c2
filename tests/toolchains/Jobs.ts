/** Checks the worker and the schedule of a server, as another user of its directory. See `makeHandlers`. */
import { until } from "@distkv/harness"
import { type DistKv, open } from "@distkv/promises"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { expectText, type Project, type Server } from "./Project.ts"

const limitMs = 120_000
/** Longer than a plain `close` waits for a job. */
const jobMs = 5000

const attach = ({ directory }: Server): Promise<DistKv> => open({ dataDir: join(directory, "data"), shared: true })

const awaitText = (kv: DistKv, key: string): Promise<string> =>
  until(`a handler writes ${key}`, limitMs, async () => (await kv.get(key))?.text(), 100)

/** These two give the version of the handler that has run. */
const runJob = async (kv: DistKv): Promise<string> => awaitText(kv, `sent/${(await kv.queue("mails").add(null)).id}`)

const awaitReport = async (kv: DistKv): Promise<string> => {
  await kv.deleteRange({ prefix: "reported" })
  return await awaitText(kv, "reported")
}

/** Edits the handlers in `file`, twice. A request for `route` makes the server evaluate them again. */
export const expectNewHandlers = async (
  project: Project,
  server: Server,
  file: string,
  route: string = "/api/visits"
): Promise<void> => {
  await using kv = await attach(server)
  const original = readFileSync(project.path(file), "utf8")
  for (const version of ["second", "third"]) {
    let polls = 0
    await until(`the ${version} handlers run`, limitMs, async () => {
      if (polls++ % 10 === 0) project.write(file, `${original.replace('"original"', `"${version}"`)}// ${polls}\n`)
      await server.post(route)
      return await awaitReport(kv) === version || undefined
    })
    for (let i = 0; i < 10; i++) expectText("a job after the reload", await runJob(kv), version)
    for (let i = 0; i < 3; i++) expectText("a schedule after the reload", await awaitReport(kv), version)
  }
}

/** Stops the server during a job. It must complete the job, and then end. */
export const expectOrderlyStop = async (server: Server, stop: () => Promise<unknown> = server.stop): Promise<void> => {
  await using kv = await attach(server)
  await awaitReport(kv)
  const [mails, id] = [kv.queue("mails"), crypto.randomUUID()]
  await kv.set(`hold/${id}`, "")
  await mails.add(null, { id })
  await awaitText(kv, `runs/${id}`)
  await Promise.all([stop(), sleep(jobMs).then(() => kv.delete(`hold/${id}`, { timeout: "30s" }))])
  await kv.awaitReady({ timeout: limitMs })
  const { delayed, failed, running, waiting } = await mails.counts()
  expectText("the counts after the stop", [waiting, delayed, running, failed].join(), "0,0,0,0")
  expectText("the number of the job's runs", await awaitText(kv, `runs/${id}`), "1")
}
