/** Plays one case of file calls inside a worker, whose own threads close their files when they end. */
import assert from "node:assert/strict"
import * as fs from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { workerData } from "node:worker_threads"
import { FileThread } from "../../src/threads/FileThread.ts"
import { FileThreads } from "../../src/threads/FileThreads.ts"

const { name, path } = workerData as { readonly name: string; readonly path: string }

const started: Array<FileThread> = []
const exits: Array<Promise<unknown>> = []
process.on("worker", (worker) => exits.push(new Promise((resolve) => worker.once("exit", resolve))))
const alive = setInterval(() => undefined, 1000)

let canStart = true
const unusedMs = 10
const threads = new FileThreads(async () => {
  if (!canStart) throw new Error("no thread")
  return started[started.push(await FileThread.start()) - 1]!
}, unusedMs)
const call = (name: string, ...args: ReadonlyArray<unknown>): Promise<unknown> => threads.run({ name, args })
const open = (): Promise<number> => call("open", path, "r") as Promise<number>

const whileFirstHangs = async <A>(work: () => Promise<A>): Promise<A> => {
  await call("stat", path)
  Object.defineProperty(started[0], "isIdle", { value: false, configurable: true })
  const result = await work()
  Reflect.deleteProperty(started[0]!, "isIdle")
  return result
}

/** The program gets the number of a closed file, and must keep it when all threads end. */
const reuse = async (descriptor: number): Promise<void> => {
  const own = [fs.openSync(path, "r")]
  while (own.at(-1)! < descriptor) own.push(fs.openSync(path, "r"))
  assert.equal(own.at(-1), descriptor, "the file is still open")
  threads.hold()()
  await Promise.all(exits)
  assert.equal(fs.readFileSync(descriptor, "utf8"), "text")
}

const cases: Readonly<Record<string, () => Promise<void>>> = {
  unused: async () => {
    const descriptor = await whileFirstHangs(open)
    // Timers fire in order, so the thread is checked several times.
    for (let i = 0; i < 5; i++) await sleep(2 * unusedMs)
    if (started[1]!.hasEnded) await exits[1]
    assert.equal(await call("readFile", descriptor, "utf8"), "text")
    await call("close", descriptor)
    await exits[1]
  },
  hanging: async () => {
    const descriptor = await open()
    await whileFirstHangs(() => call("close", descriptor))
    // A new thread would take the number.
    canStart = false
    do await call("stat", path)
    while (!started[0]!.isIdle)
    await reuse(descriptor)
  },
  pool: async () => {
    canStart = false
    const descriptor = await open()
    canStart = true
    while (started.length === 0) await Promise.all([call("stat", path), sleep(100)])
    await call("close", descriptor)
    // Node warns if this worker opens a number that it takes for open.
    process.on("warning", (warning) => assert.fail(warning))
    await reuse(descriptor)
  }
}

fs.writeFileSync(path, "text")
await cases[name]!()
clearInterval(alive)
