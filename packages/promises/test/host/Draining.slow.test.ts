/** Workers and schedules after SIGTERM. */
import { drawPort, until } from "@distkv/harness"
import { once } from "node:events"
import { pathToFileURL } from "node:url"
import { assert, describe, expect, it } from "vitest"
import { connect, type DistKv, open, type StartOptions } from "../../src/index.ts"
import { startOwner, startUser, type User } from "../sharing/User.ts"
import { closeAtEnd, makeDirectory, openForTest, rejection } from "../Stores.ts"

const kinds = ["disk", "thread", "shared", "attached", "frames", "HTTP"] as const

/** A process with a store of this kind. `inspect` gives that store once the process has ended. */
const startKind = async (
  kind: typeof kinds[number],
  options: StartOptions = {}
): Promise<{ user: User; inspect: () => Promise<DistKv> }> => {
  const [dataDir, user] = [makeDirectory(), startUser()]
  if (kind === "disk" || kind === "thread" || kind === "shared") {
    await user.open({ ...options, dataDir, shared: kind === "shared", thread: kind === "thread" })
    return { user, inspect: () => openForTest({ dataDir, logLevel: "none" }) }
  }
  const node = await openForTest({ dataDir, shared: true, http: { port: 0 }, logLevel: "none" })
  const remote = { ...options, endpoints: [node.url!], webSocket: kind === "frames", logLevel: "none" } as const
  if (kind === "attached") await user.open({ ...options, dataDir })
  else await user.run(async (kit, given) => void (kit.kv = await kit.connect(given)), remote)
  return { user, inspect: async () => node }
}

/** Like SvelteKit's server: it listens for the signal, and then has nothing left that keeps the process alive. */
const listenAndRest = (user: User): Promise<void> =>
  user.run(() => void process.on("SIGTERM", () => process.channel?.unref()))

/** Gives the process's exit status, or the signal that has ended it. */
const terminate = async ({ child }: User): Promise<unknown> => {
  const exited = once(child, "exit")
  child.kill("SIGTERM")
  const [status, signal] = await exited
  return status ?? signal
}

/** Adds two jobs, and resolves when the first runs. It goes on for this time after SIGTERM, and then uses the store. */
const startJob = (user: User, afterSignalMs: number, obeysSignal = false): Promise<void> =>
  user.run(
    async ({ kv }, ms, obeys) => {
      const { setTimeout: sleep } = process.getBuiltinModule("node:timers/promises")
      // A listener of its own would count as the application's.
      const signalled = new Promise((resolve) => Reflect.get(process, Symbol.for("distkv signals")).addNode(resolve))
      const mails = kv.queue<string>("mails", undefined, { attempts: 1 })
      await mails.addMany([{ data: "first" }, { data: "second" }])
      await new Promise<void>((began) =>
        mails.work(async (job) => {
          began()
          await signalled
          await sleep(ms, null, obeys ? { signal: job.signal } : {})
          await kv.withLock("outbox", () => kv.set(`sent/${job.data}`, ""))
        }, { leaseTtl: "10m" })
      )
    },
    afterSignalMs,
    obeysSignal
  )

const expectSent = async (kv: DistKv, count: 0 | 1): Promise<void> => {
  expect(await kv.queue("mails").counts()).toMatchObject({ waiting: 2 - count, delayed: 0, running: 0, failed: 0 })
  assert.lengthOf((await kv.list({ prefix: "sent/" })).entries, count)
}

const forEver = 3_600_000

describe("without a listener of the application", () => {
  // fails-with: closes-without-draining
  it.for(kinds)("a running job may use the store and completes, and no other begins (%s)", async (kind) => {
    const { inspect, user } = await startKind(kind)
    await startJob(user, 3000)
    assert.strictEqual(await terminate(user), "SIGTERM")
    await expectSent(await inspect(), 1)
  })

  // fails-with: keeps-the-jobs-of-an-ending-process
  it.for([true, false])("a job is given back after shutdownTimeout (it obeys its signal: %s)", async (obeys) => {
    const { inspect, user } = await startKind("frames", { shutdownTimeout: "100ms" })
    await startJob(user, 15_000, obeys)
    assert.strictEqual(await terminate(user), "SIGTERM")
    await expectSent(await inspect(), 0)
  })

  it("workers that were closed or replaced do not delay the end", async () => {
    const { user } = await startKind("frames", { shutdownTimeout: "1h" })
    await user.run(async ({ kv }) => {
      await kv.queue("closed").work(() => {}).close()
      for (const leaseTtl of ["10s", "20s"] as const) kv.cron("report", "0 0 1 1 *", () => {}, { leaseTtl })
    })
    assert.strictEqual(await terminate(user), "SIGTERM")
  })

  it("a second signal does not wait for the jobs", async () => {
    const { user } = await startKind("frames", { shutdownTimeout: "1h" })
    await startJob(user, forEver)
    await until("the process ends", 30_000, () => user.child.signalCode ?? void user.child.kill("SIGTERM"), 200)
    assert.strictEqual(user.child.signalCode, "SIGTERM")
  })

  it.for(["disk", "thread"] as const)("a signal after one that was handled gives the jobs back (%s)", async (kind) => {
    const { inspect, user } = await startKind(kind, { shutdownTimeout: "1h" })
    await startJob(user, forEver, true)
    await user.run(async () => {
      await new Promise((resolve) => process.once("SIGTERM", resolve).kill(process.pid, "SIGTERM"))
      await new Promise((resolve) => setTimeout(resolve, 700))
    })
    assert.strictEqual(await terminate(user), "SIGTERM")
    await expectSent(await inspect(), 0)
  })

  // fails-with: drains-each-copy-by-itself
  it("a job may use a store of another copy of the package", async () => {
    const [dataDir, user] = [makeDirectory(), startUser()]
    const exited = once(user.child, "exit")
    await user.run(async (kit, dataDir) => {
      const other = await (await kit.loadCopy()).open({ dataDir })
      const mails = (await kit.open({ memory: true })).queue("mails")
      await mails.add(1)
      mails.work(async () => {
        process.kill(process.pid, "SIGTERM")
        await new Promise((resolve) => setTimeout(resolve, 1000))
        await other.set("sent", "")
      })
    }, dataDir)
    assert.deepStrictEqual(await exited, [null, "SIGTERM"])
    assert.isNotNull(await (await openForTest({ dataDir })).get("sent"))
  })

  // fails-with: last-holder-waits-for-its-jobs
  it.for([undefined, "1m"] as const)("the last holder waits only if told to (%s)", async (shutdownTimeout) => {
    const options = { ephemeral: true, backup: pathToFileURL(makeDirectory()).href }
    const user = await startOwner({ ...options, dataDir: makeDirectory(), shutdownTimeout })
    await startJob(user, 8000, true)
    assert.strictEqual(await terminate(user), "SIGTERM")
    const heir = await openForTest({ ...options, dataDir: makeDirectory(), logLevel: "none" })
    await expectSent(heir, shutdownTimeout === undefined ? 0 : 1)
  })

  it.for([true, false])("a client listens from its first worker until it closes (signals: %s)", async (signals) => {
    const { user } = await startKind("frames", { signals })
    const count = (): Promise<number> => user.run(() => process.listenerCount("SIGTERM"))
    assert.strictEqual(await count(), 0)
    await user.run(({ kv }) => void kv.cron("report", "0 0 1 1 *", () => {}))
    assert.strictEqual(await count(), signals ? 1 : 0)
    await user.close()
    assert.strictEqual(await count(), 0)
  })
})

describe("beside a listener of the application", () => {
  // fails-with: sockets-keep-the-process-alive
  it.for(kinds)("the job completes, the store closes, and the process ends by itself (%s)", async (kind) => {
    const { inspect, user } = await startKind(kind)
    await listenAndRest(user)
    await user.run(async ({ kv }) => {
      kv.cron("tick", "* * * * * *", () => {})
      void kv.whileLeader("chief", ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve)))
      const messages = kv.watch({ prefix: "flags/" })[Symbol.asyncIterator]()
      void messages.next().then(() => messages.next())
      void kv.stopped()
      await kv.live("flag")
      await kv.lock("held", { ttl: "10m" })
    })
    await startJob(user, 500)
    assert.strictEqual(await terminate(user), 0)
    const kv = await inspect()
    await expectSent(kv, 1)
    assert.isNotNull(await kv.tryLock("held"))
  })

  it("neither other replicas nor the node's clients keep the process alive", async () => {
    const ports = [await drawPort(), await drawPort(), await drawPort()]
    const peers = ports.map((port) => `127.0.0.1:${port}`)
    const [own, ...others] = ports.map((port) =>
      ({ dataDir: makeDirectory(), peers, secret: "s".repeat(32), raft: { host: "127.0.0.1", port } }) as const
    )
    const user = startUser()
    const [url, gone] = await Promise.all([
      user.open({ ...own!, http: { port: 0 } }),
      ...others.map((options) => openForTest({ ...options, logLevel: "none" }))
    ])
    await gone!.close()
    for (const webSocket of [true, false]) {
      await closeAtEnd(await connect({ endpoints: [url!], webSocket, logLevel: "none" })).live("flag")
    }
    await (await openForTest({ dataDir: own!.dataDir, shared: true, logLevel: "none" })).live("flag")
    await listenAndRest(user)
    assert.strictEqual(await terminate(user), 0)
  })

  // fails-with: calls-do-not-keep-the-process-alive
  it("the store stays open for the application's last calls", async () => {
    const { inspect, user } = await startKind("frames")
    await listenAndRest(user)
    await user.run(({ kv }) => {
      kv.queue("mails").work(() => {})
      const finish = async (): Promise<void> => {
        for (let i = 0; i < 20; i++) await kv.set("count", String(i))
        await (await kv.lock("last")).release()
        await kv.collection("none/").entries()[Symbol.asyncIterator]().next()
        await kv.withLock("last", () => kv.set("count", "all"))
      }
      process.on("SIGTERM", () => void setTimeout(() => void finish(), 500))
    })
    assert.strictEqual(await terminate(user), 0)
    assert.strictEqual((await (await inspect()).get("count"))?.text(), "all")
  })

  it("a job is aborted after shutdownTimeout", async () => {
    const { inspect, user } = await startKind("disk", { shutdownTimeout: "100ms" })
    await listenAndRest(user)
    await startJob(user, 15_000, true)
    assert.strictEqual(await terminate(user), 0)
    await expectSent(await inspect(), 0)
  })

  it("a job that ignores its abort still completes", async () => {
    const { inspect, user } = await startKind("frames", { shutdownTimeout: 0 })
    await listenAndRest(user)
    await startJob(user, 4000)
    assert.strictEqual(await terminate(user), 0)
    await expectSent(await inspect(), 1)
  })

  it("a job whose call fails because the application closes the store uses no attempt", async () => {
    const { inspect, user } = await startKind("frames")
    await listenAndRest(user)
    await user.run(({ kv }) => void process.on("SIGTERM", () => void kv.close({ timeout: "1m" })))
    await startJob(user, 100)
    assert.strictEqual(await terminate(user), 0)
    await expectSent(await inspect(), 0)
  })

  // fails-with: signal-cuts-a-close-short
  it("an explicit close keeps its own timeout", async () => {
    const { inspect, user } = await startKind("disk", { shutdownTimeout: "100ms" })
    await listenAndRest(user)
    await user.run(async ({ kv }) => {
      const closing = Promise.withResolvers<void>()
      process.on("SIGTERM", () => void kv.close({ timeout: "1m" })).on("SIGTERM", () => closing.resolve())
      await kv.queue("mails").add(1)
      await new Promise<void>((began) =>
        kv.queue("mails").work(async ({ signal }) => {
          began()
          await closing.promise
          await process.getBuiltinModule("node:timers/promises").setTimeout(1000, null, { signal })
        })
      )
    })
    assert.strictEqual(await terminate(user), 0)
    expect(await (await inspect()).queue("mails").counts()).toMatchObject({ waiting: 0, delayed: 0, running: 0 })
  })

  // fails-with: never-works-again
  it("idle, aborted and new workers go on if the process still runs after a minute", async () => {
    const { user } = await startKind("disk", { shutdownTimeout: "500ms" })
    const seen = await user.run(async ({ kv }) => {
      const events = process.getBuiltinModule("node:events")
      const { setTimeout: sleep } = process.getBuiltinModule("node:timers/promises")
      const runs: Array<string> = []
      const work = (name: string): void =>
        void kv.queue(name).work(({ attempt, signal }) =>
          runs.push(`${name} ${attempt}`) > 1 || events.once(signal, "abort")
        )
      for (const name of ["idle", "aborted"]) work(name)
      await kv.queue("aborted").add(1)
      while (runs.length === 0) await sleep(10)
      const [real, minutes] = [setTimeout, [] as Array<() => void>]
      Object.assign(globalThis, {
        setTimeout: (f: () => void, ms: number) => real(ms === 60_000 && minutes.push(f) > 0 ? () => {} : f, ms)
      })
      const signalled = events.once(process, "SIGTERM")
      process.kill(process.pid, "SIGTERM")
      await signalled
      Object.assign(globalThis, { setTimeout: real })
      work("new")
      for (const name of ["idle", "new"]) await kv.queue(name).add(1)
      while ((await kv.queue("aborted").counts()).running > 0) await sleep(10)
      const before = [...runs]
      for (const endMinute of minutes) endMinute()
      while (runs.length < 4) await sleep(10)
      return { before, after: runs.slice(1).sort(), waitsForExit: process.listenerCount("beforeExit") > 0 }
    })
    assert.deepStrictEqual(seen, {
      before: ["aborted 1"],
      after: ["aborted 1", "idle 1", "new 1"],
      waitsForExit: false
    })
  })
})

it.for(
  [
    [{ shutdownTimeout: "soon" }, /shutdownTimeout "soon" is not a duration/],
    [{ shutdownTimeout: -1 }, /shutdownTimeout must be a duration of 0 or more/],
    [{ shutdownTimeout: "5s", signals: false }, /no effect with signals: false/],
    [{ signals: 0 }, /signals must be true or false/]
  ] as const
)("%o is refused", async ([given, cause]) => {
  const options = given as StartOptions
  assert.match((await rejection("InvalidRequest", open({ ...options, dataDir: makeDirectory() }))).message, cause)
  assert.match((await rejection("InvalidRequest", connect({ ...options, endpoints: [] }))).message, cause)
})
