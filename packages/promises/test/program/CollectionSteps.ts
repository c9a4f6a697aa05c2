/** Collections, with each schema and each format. */
import { assert } from "vitest"
import type { DecodeFailed, StandardSchema } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import type { Draw } from "./Draw.ts"
import { followTo, neverStale } from "./RecipeSteps.ts"
import { type Job, type JobInput, schemas } from "./Schemas.ts"
import { type Steps, takeAll, takeUntil, type Tools } from "./Step.ts"

type Use = (tools: Tools, schema: StandardSchema<JobInput, Job>) => Promise<void>

const drawJob = (draw: Draw): JobInput => ({
  pause: draw.random.int(1, 9),
  tags: draw.some(3, () => " tag".padEnd(draw.random.pick([5, 5, 5, 5, 2000, 40_000]), "s")),
  ...draw.flag() && { runs: draw.random.int(1, 9) },
  ...draw.flag() && { unknown: [true] }
})

const countRun = (job: Job): JobInput => ({ ...job, pause: job.pause / 1000, runs: job.runs + 1 })

const writeAndRead: Use = async (tools, schema) => {
  const { Op, draw, kv, own, see, start } = tools
  const jobs = kv.collection(own, schema)
  const [one, all] = [await jobs.live("a", neverStale), await jobs.liveMap(neverStale)]
  await see(jobs.set("a", drawJob(draw), { ...draw.options(), ttl: "1h" }))
  const entry = (await jobs.getEntry("a", draw.options()))!
  assert.deepStrictEqual(await jobs.get("a", draw.options()), entry.value, "a revision always reads the same")
  await see(jobs.set("b", { pause: 1, tags: ["banned"] }))
  await see(jobs.set("b", { pause: "1" } as never))
  await see(kv.txn({ then: [jobs.op.set("c", drawJob(draw), { ttl: "1h" })] }))
  await see(kv.txn({
    if: [jobs.unchanged(entry), jobs.present("a"), jobs.absent(draw.random.pick(["b", "d"]))],
    then: [Op.set(jobs.key("d"), await jobs.encode("d", drawJob(draw))), jobs.op.get("a")],
    else: [jobs.op.delete("b"), jobs.op.list({ from: "b", limit: 1 })]
  }))
  await see(jobs.decode((await kv.get(jobs.key("a")))!))
  await see(jobs.delete("c", { ...draw.options(), ...draw.random.pick([{}, { ifRevision: 0 }]) }))
  const { revision } = await kv.set(jobs.key("a"), "{}")
  const errors: Array<DecodeFailed> = []
  const range = { ...draw.options(), reverse: draw.flag(), onInvalid: (error: DecodeFailed) => errors.push(error) }
  await see(jobs.list())
  await see([await jobs.list({ ...range, limit: 2 }), await takeAll(jobs.entries(range)), errors])
  await see(
    takeUntil(jobs.watch({ sinceRevision: start }), (last) => last.type === "Changes" && last.revision === revision)
  )
  for (const live of [one, all]) await followTo(tools, live, revision)
  assert.deepStrictEqual([one.get(), all.get("a")], [entry.value, entry.value])
}

const update: Use = async ({ draw, kv, own, see }, schema) => {
  // With a collection for each call, the context of each check is known.
  const jobs = () => kv.collection(own, schema)
  await see(jobs().update("none", countRun))
  await see(
    jobs().update("new", countRun, { ...draw.options(), initial: { pause: 1000, tags: ["a"], runs: 0, id: 0 } })
  )
  await jobs().set("a", drawJob(draw))
  const before = (await jobs().get("a"))!
  await rejection("InvalidRequest", jobs().update("a", (job) => ({ ...job, runs: 0 })))
  let calls = 0
  const count = (job: Job): JobInput => {
    calls++
    return countRun(job)
  }
  const length = draw.random.int(10, 20)
  await Promise.all(Array.from({ length }, () => jobs().update("a", count, draw.options())))
  assert.deepStrictEqual(await jobs().get("a"), { ...before, runs: before.runs + length })
  assert.isAtMost(calls, 2 * length, "the updates queue")
}

const withEachSchema = (title: string, use: Use): Steps =>
  Object.fromEntries(
    Object.entries(schemas).map(([name, make]) => [
      `${title} with ${name}`,
      (tools) => use(tools, make(tools.draw.random.fork("ids").bits))
    ])
  )

export const collectionSteps: Steps = {
  ...withEachSchema("a collection", writeAndRead),
  ...withEachSchema("updates", update),

  formats: async ({ draw, kv, own, see }) => {
    const values = { bytes: draw.bytes(), text: "\ufeffé", json: { at: new Date(1), list: [1, null, "\ud800"] } }
    const slow: StandardSchema = { "~standard": { version: 1, validate: async (value) => ({ value }) } }
    for (const format of ["bytes", "text", "json"] as const) {
      for (const [index, schema] of [undefined, slow].entries()) {
        const all = kv.collection(`${own}${format}${index}/`, schema, { format })
        await see(all.set("a", values[format], draw.options()))
        for (const key of ["a", "b"]) await see(all.update(key, (value) => value, { initial: values[format] }))
        await see([await all.encode("a", values[format]), await all.decode((await kv.get(all.key("a")))!)])
        await see(all.list())
      }
    }
    const lost = draw.random.pick([new Map([[1, 2]]), new Set([1]), Promise.resolve(1), Infinity])
    await rejection("InvalidRequest", kv.collection(`${own}lost/`).set("a", { lost }))
  }
}
