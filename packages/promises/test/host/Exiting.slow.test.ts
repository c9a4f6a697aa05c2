/** A process that exits without closing its store. */
import { isFull, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { pathToFileURL } from "node:url"
import { assert, expect, it } from "vitest"
import { type NodeOptions, open } from "../../src/index.ts"
import { makeDirectory, openForTest } from "../Stores.ts"

const statuses = { signal: 143, throw: 1, exit: 3 } as const

const cases: ReadonlyArray<[keyof typeof statuses, Partial<NodeOptions>]> = [
  ["signal", { ephemeral: true }],
  ["throw", { ephemeral: true, shared: true }],
  ["exit", { ephemeral: true, http: { port: 0 } }],
  ["signal", { thread: true }],
  ["signal", { thread: true, shared: true }]
]

// fails-with: exits-without-closing, exit-keeps-the-jobs, exit-blames-after-a-signal, exit-never-blames
it.for(cases)("keeps all writes and returns its job (%s, %o)", async ([how, given], { skip }) => {
  skip(!isFull && (how === "exit" || given.thread === true), "a long form")
  const backup = given.ephemeral ? pathToFileURL(makeDirectory()).href : undefined
  const options = { ...given, backup, dataDir: makeDirectory() }
  const program = join(import.meta.dirname, "../children/exiting.ts")
  const child = spawnChild([process.execPath, program, how, JSON.stringify(options)], { stdio: "pipe" })
  const [log, [status]] = await Promise.all([text(child.stderr!), once(child, "exit")])
  assert.strictEqual(status, statuses[how], log)
  expect(log).not.toMatch(/distkv (warn|error)/)
  if (backup !== undefined) assert.match(log, /^distkv info: .*sealed/m)

  const dataDir = backup === undefined ? options.dataDir : makeDirectory()
  const kv = await openForTest({ ...options, dataDir, thread: false, logLevel: "none" })
  expect((await kv.list({ prefix: "orders/" })).entries).toHaveLength(50)
  expect(await kv.get("leased")).not.toBeNull()
  expect(await kv.queue("mails").counts()).toMatchObject({ waiting: 1, running: 0 })
  // The next claim counts a loss for a job that is still marked as claimed.
  const { entries: [ready] } = await kv.list({ prefix: "queue/mails/ready/" })
  expect(JSON.parse(ready!.text()).claimed).toBe(how === "signal" ? undefined : true)
})

// fails-with: default-thread-is-required
it("an ephemeral node whose options cannot reach a thread warns and runs, unless it has asked for one", async () => {
  const credentials = { accessKeyId: "id", secretAccessKey: "secret", refresh: () => undefined }
  const backup = { url: pathToFileURL(makeDirectory()).href, credentials }
  const options = { dataDir: makeDirectory(), ephemeral: true, backup }
  await expect(open({ ...options, thread: true })).rejects.toThrow("leave out thread")
  const logged: Array<string> = []
  const kv = await openForTest({ ...options, log: ({ message }) => void logged.push(message) })
  await kv.set("order", "paid")
  expect(logged.join("\n")).toMatch(/refresh is a function.*runs without a thread/)
})
