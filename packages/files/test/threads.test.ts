import { fileSystem, readFileStart, type ThreadFile } from "@distkv/files/internal"
import { randomBytes } from "node:crypto"
import * as fs from "node:fs"
import { join } from "node:path"
import { setImmediate as nextTurn } from "node:timers/promises"
import { assert, expect, it, onTestFinished, vi } from "vitest"
import { FileThread } from "../src/threads/FileThread.ts"
import { FileThreads } from "../src/threads/FileThreads.ts"
import { startThread } from "../src/threads/startThread.ts"
import { temporaryFolder } from "./folders.ts"

it.each([
  ["on a thread", () => FileThread.start()],
  ["if no thread can start", () => Promise.reject(new Error("no thread"))]
])("writes, reads and reports errors %s", async (_, start) => {
  const [threads, path] = [new FileThreads(start), join(await temporaryFolder(), "a")]
  const call = (name: string, ...args: ReadonlyArray<unknown>) => threads.run({ name, args })
  await expect(call("open", path, "r")).rejects.toMatchObject({ code: "ENOENT", path })
  const descriptor = await call("open", path, "w+") as number
  const pieces = [Buffer.from("-ab").subarray(1), Buffer.alloc(0), Buffer.from("cde")]
  assert.strictEqual(await threads.run({ descriptor, pieces, position: null }), 5)
  assert.strictEqual(await threads.run({ descriptor, pieces, position: 3 }), 5)
  assert.strictEqual(String(Buffer.from(await call("read", descriptor, 99, 1) as Uint8Array)), "bcabcde")
  await call("fill", descriptor, 7, 3)
  assert.strictEqual(String(Buffer.from(await call("read", descriptor, 3_000_000, 0) as Uint8Array)), "\0\0\0\0\0\0\0e")
  await call("close", descriptor)
})

// fails-with: thread-reserves-code-space
it.runIf(process.platform === "linux")("a thread reserves little of the process's data limit", async () => {
  const readMiB = (): number => Number(/VmData:\s+(\d+)/.exec(fs.readFileSync("/proc/self/status", "utf8"))![1]) / 1024
  const before = readMiB()
  const worker = await startThread("test", "require('node:worker_threads').parentPort.postMessage(0); for (;;);", null)
  onTestFinished(async () => void await worker.terminate())
  assert.isBelow(readMiB() - before, 200)
})

it("passes a call that hangs on another thread, whose files stay open after it has ended", async () => {
  const started: Array<FileThread> = []
  const threads = new FileThreads(async () => {
    started.push(await FileThread.start())
    return started.at(-1)!
  }, 10)
  const path = join(await temporaryFolder(), "a")
  await threads.run({ name: "writeFile", args: [path, "text"] })
  vi.spyOn(started[0]!, "isIdle", "get").mockReturnValue(false)
  const descriptor = await threads.run({ name: "open", args: [path, "r"] }) as number
  onTestFinished(() => fs.closeSync(descriptor))
  await vi.waitUntil(() => started[1]!.hasEnded, { timeout: 20_000 })
  assert.strictEqual(await threads.run({ name: "readFile", args: [descriptor, "utf8"] }), "text")
  assert.lengthOf(started, 3)
})

it("ends its thread after the last holder, and starts another for a later call", async () => {
  const started: Array<FileThread> = []
  const threads = new FileThreads(async () => started[started.push(await FileThread.start()) - 1]!)
  const stat = { name: "stat", args: [import.meta.dirname] }
  const [releaseFirst, releaseLast] = [threads.hold(), threads.hold()]
  await threads.run(stat)
  releaseFirst()
  releaseLast()
  await vi.waitUntil(() => started[0]!.hasEnded, { timeout: 20_000 })
  const release = threads.hold()
  await threads.run(stat)
  release()
  assert.lengthOf(started, 2)
})

it("tells how much of a very large write was written", async () => {
  const path = join(await temporaryFolder(), "a")
  const [file, bytes] = [await fileSystem.open(path, "w"), randomBytes(17 * 1024 * 1024)]
  for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at, bytes.length - at, at)).bytesWritten
  await file.close()
  assert.isTrue(fs.readFileSync(path).equals(bytes))
  assert.deepStrictEqual(await readFileStart(path, 10), bytes.subarray(0, 10))
})

const writeAll = (file: ThreadFile, bytes: Uint8Array, position: number): Promise<Error | null> =>
  new Promise((resolve) => {
    file.writeAll([bytes.subarray(0, 1), Buffer.alloc(0), bytes.subarray(1, -1), bytes.subarray(-1)], position, resolve)
  })

it("writes all of a very large write, and reports a refused one", async () => {
  const path = join(await temporaryFolder(), "a")
  const [file, bytes] = [await fileSystem.open(path, "w"), randomBytes(17 * 1024 * 1024)]
  assert.isNull(await writeAll(file, bytes, 3))
  await file.close()
  assert.isTrue(fs.readFileSync(path).subarray(3).equals(bytes))
  const readOnly = await fileSystem.open(path, "r")
  assert.instanceOf(await writeAll(readOnly, Buffer.from("ab"), 0), Error)
  await readOnly.close()
})

it("closes a file after a write without a promise, and refuses the next", async () => {
  const path = join(await temporaryFolder(), "a")
  const file = await fileSystem.open(path, "w")
  const submit = vi.spyOn(FileThreads.prototype, "submit").mockImplementationOnce(() => undefined)
  onTestFinished(() => submit.mockRestore())
  const [written, closed] = [writeAll(file, Buffer.from("ab"), 0), file.close()]
  await nextTurn()
  assert.lengthOf(submit.mock.calls, 1)
  submit.mock.calls[0]![0].resolve(2)
  assert.isNull(await written)
  await closed
  assert.strictEqual((await writeAll(file, Buffer.from("cd"), 0))?.message, "file closed")
})

it("answers a call without a promise with its result if no thread can start", async () => {
  const threads = new FileThreads(() => Promise.reject(new Error("no thread")))
  const request = { name: "realpath", args: [import.meta.dirname] }
  const answers = await new Promise((resolve, reject) =>
    threads.submit({ request, resolve: (answer) => resolve([answer]), reject })
  )
  assert.deepStrictEqual(answers, [fs.realpathSync.native(import.meta.dirname)])
})

it("closes a file after its calls, and never writes to the next owner of its descriptor", async () => {
  const path = join(await temporaryFolder(), "a")
  const file = await fileSystem.open(path, "w")
  await Promise.all([file.fill(1_000_001), file.datasync(), file.close(), file.close()])
  const next = await fileSystem.open(path, "r+")
  await expect(file.truncate(0)).rejects.toThrow("file closed")
  assert.strictEqual((await next.stat()).size, 1_000_001)
  await next.close()
})

it("fills a file in one call", async () => {
  const [file, bytes] = [await fileSystem.open(join(await temporaryFolder(), "a"), "w"), 3 * 1024 * 1024 + 100]
  const run = vi.spyOn(FileThreads.prototype, "run")
  onTestFinished(() => run.mockRestore())
  await file.fill(bytes)
  assert.lengthOf(run.mock.calls, 1)
  assert.strictEqual((await file.stat()).size, bytes)
  await file.close()
})

it("reads a file of several pieces from its start, also if more is asked for", async () => {
  const [path, bytes] = [join(await temporaryFolder(), "a"), randomBytes(2_500_000)]
  fs.writeFileSync(path, bytes)
  const file = await fileSystem.open(path, "r")
  for (const length of [0, 2 ** 21, bytes.length, 5_000_000]) {
    assert.isTrue((await file.readAt(0, length)).equals(bytes.subarray(0, length)))
  }
  await file.close()
})

const ioCounters = "/proc/thread-self/io"

it.runIf(fs.existsSync(ioCounters))("has the kernel book little for a small write to a filled file", async () => {
  const path = join(await temporaryFolder(), "a")
  const file = await fileSystem.open(path, "w")
  await file.fill(4 * 2 ** 20)
  await Promise.all([file.datasync(), file.close()])
  const descriptor = fs.openSync(path, "r+")
  onTestFinished(() => fs.closeSync(descriptor))
  const countBooked = (): number => Number(/^write_bytes: (\d+)/m.exec(fs.readFileSync(ioCounters, "utf8"))![1])
  const before = countBooked()
  for (let i = 0; i < 16; i++) fs.writeSync(descriptor, "x", i * 2 ** 18)
  const pageKiB = Number(/KernelPageSize: +(\d+)/.exec(fs.readFileSync("/proc/self/smaps", "utf8"))![1])
  assert.isAtMost((countBooked() - before) / 16, 4 * pageKiB * 1024)
})
