/** Each call of the API that writes, by the name that `Caller` gives it. Words after a comma name a variant. */
import { vi } from "vitest"
import { type DistKv, Op, Permanent, type Queue } from "../../src/index.ts"
import type { CommitCase, Prepare } from "./FaultyStore.ts"

export type CommitCases = Readonly<Record<string, CommitCase | Prepare>>

const held = { ttl: "1h", timeout: "60s" } as const

const withKeys = (call: (kv: DistKv) => Promise<unknown>): Prepare => async (kv) => {
  await kv.setMany([["k/a", "1"], ["k/b", "2"]])
  return () => call(kv)
}

/** Has the jobs "waiting", "delayed" and "failed". */
const withJobs = (call: (queue: Queue<unknown>, kv: DistKv) => Promise<unknown>): Prepare => async (kv) => {
  const queue = kv.queue("mails")
  await queue.add(0, { id: "failed" })
  const worker = queue.work(() => Promise.reject(new Permanent("bad")))
  await vi.waitUntil(async () => (await queue.counts()).failed === 1, { timeout: 60_000, interval: 2 })
  await worker.close()
  await queue.addMany([{ data: 1, id: "waiting" }, { data: 2, id: "delayed", delay: "1h" }])
  return () => call(queue, kv)
}

const makeJobs = (length: number, data: unknown) => Array.from({ length }, () => ({ data }))

const withSchedule = (call: "pause" | "resume" | "runNow"): Prepare => async (kv) => {
  const schedule = kv.cron("yearly", `0 0 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`, () => {})
  await vi.waitUntil(() => kv.get("cron/yearly"), { timeout: 60_000, interval: 2 })
  // Its calls need no worker, whose own writes would count as theirs.
  await schedule.close()
  if (call === "resume") await schedule.pause()
  return () => schedule[call]()
}

const keyCases: CommitCases = {
  "kv.set": withKeys((kv) => kv.set("k/a", "3")),
  "kv.setMany": withKeys((kv) => kv.setMany([["k/a", "3"], ["k/c", "3"]])),
  "kv.delete": withKeys((kv) => kv.delete("k/a")),
  "kv.deleteRange": withKeys((kv) => kv.deleteRange({ prefix: "k/" })),
  "kv.txn": withKeys((kv) => kv.txn({ then: [Op.delete("k/a"), Op.increment("k/b")] })),
  "kv.modify": withKeys((kv) => kv.modify("k/a", () => [null, { value: "3" }])),
  "kv.increment": withKeys((kv) => kv.increment("k/a")),
  "kv.openSession": withKeys((kv) => kv.openSession()),
  "kv.outcome": async (kv) => {
    const { session } = await kv.openSession()
    return () => kv.outcome(session, 1)
  },
  "kv.compact": async (kv) => {
    const { revision } = await kv.set("k/a", "1")
    return () => kv.compact(revision)
  },
  "kv.collection().set": withKeys((kv) => kv.collection("k/").set("a", 3)),
  "kv.collection().update": withKeys((kv) => kv.collection<number>("k/").update("a", (n) => n + 1)),
  "kv.collection().set, with a unique index": async (kv) => {
    const users = kv.collection("k/", undefined, { indexes: { byMail: { on: ["mail"], unique: true } } })
    await users.index.byMail.ready()
    return () => users.set("a", { mail: "a@example.com" })
  },
  "kv.collection().delete": withKeys((kv) => kv.collection("k/").delete("a")),
  "kv.transaction": withKeys((kv) =>
    kv.transaction(async (tx) => {
      tx.set("k/b", (await tx.get("k/a"))!.value)
      tx.add(await kv.queue("mails").ops(1))
    })
  )
}

const holding = (prepare: Prepare): CommitCase => ({ prepare, persists: true })

const recipeCases: CommitCases = {
  "kv.leases.grant": withKeys((kv) => kv.leases.grant({ ttl: "1h" })),
  "kv.leases.revoke": async (kv) => {
    const { id } = await kv.leases.grant({ ttl: "1h" })
    await kv.set("k/a", "1", { lease: id })
    return () => kv.leases.revoke(id)
  },
  "kv.lease": withKeys((kv) => kv.lease({ ttl: "1h" })),
  "kv.lock": withKeys((kv) => kv.lock("a", held)),
  "kv.tryLock": withKeys((kv) => kv.tryLock("a", held)),
  "kv.withLock": holding(withKeys((kv) => kv.withLock("a", () => {}, held))),
  "kv.whileLeader": holding(withKeys((kv) => kv.whileLeader("a", () => {}, held))),
  "kv.election().campaign": withKeys((kv) => kv.election("a", held).campaign("1")),
  "kv.election().campaign().proclaim": async (kv) => {
    const { proclaim } = await kv.election("a", held).campaign("1")
    return () => proclaim("2")
  },
  "kv.whileLeader().proclaim": (kv) =>
    new Promise((resolve, reject) =>
      void kv.whileLeader("a", ({ proclaim, signal }) => {
        resolve(() => proclaim("2"))
        return new Promise((end) => signal.addEventListener("abort", end))
      }, held).catch(reject)
    )
}

const jobCases: CommitCases = {
  "kv.queue().add": withKeys((kv) => kv.queue("mails").add(3, { priority: 1 })),
  "kv.queue().add, in place of a failed job": withJobs((queue) => queue.add(3, { id: "failed" })),
  "kv.queue().addMany": withKeys((kv) => kv.queue("mails").addMany(makeJobs(140, 3))),
  "kv.queue().addMany, with known ids": withJobs((queue) =>
    queue.addMany([{ data: 3, id: "waiting" }, { data: 3 }, { data: 3, id: "failed" }])
  ),
  "kv.queue().cancel": withJobs((queue) => queue.cancel("waiting")),
  "kv.queue().runNow": withJobs((queue) => queue.runNow("delayed")),
  "kv.queue().retry": withJobs((queue) => queue.retry("failed")),
  "kv.queue().drop": withJobs((queue) => queue.drop("failed")),
  "kv.queue().clear": withJobs((queue) => queue.clear()),
  "kv.queue().pause": withKeys((kv) => kv.queue("mails").pause()),
  "kv.queue().resume": async (kv) => {
    await kv.queue("mails").pause()
    return () => kv.queue("mails").resume()
  },
  "kv.cron().pause": withSchedule("pause"),
  "kv.cron().resume": withSchedule("resume"),
  "kv.cron().runNow": withSchedule("runNow")
}

export const commitCases: CommitCases = { ...keyCases, ...recipeCases, ...jobCases }

const within = (path: string, names: string): ReadonlyArray<string> => names.split(" ").map((name) => `${path}.${name}`)

const liveCalls = ["kv.live()", "kv.liveMap()", "kv.collection().live()", "kv.collection().liveMap()"]

/** The calls that have no case, with the reason. */
const withoutCase: Readonly<Record<string, ReadonlyArray<string>>> = {
  "they commit nothing": [
    ...within("kv", "get getMany list entries watch live liveMap snapshot status metrics awaitReady stopped"),
    ...within(
      "kv",
      "collection queue election outsideTransaction advanceTime leases.get leases.list leases.keepAlive members.list"
    ),
    ...within("kv.collection()", "get getEntry getMany list entries watch live liveMap key decode encode"),
    ...within("kv.collection().index", "byMail.get byMail.list byDay.list"),
    ...within("kv.collection()", "absent present unchanged op.get op.list op.set op.delete"),
    ...liveCalls.flatMap((path) => within(path, "get state changes close")),
    ...within("kv.election()", "leader observe"),
    ...within("kv.queue()", "get list counts failed result")
  ],
  "they only prepare another call's commit": [
    ...within("kv.transaction()", "get list set delete add guard collection"),
    ...within("kv.transaction().collection()", "get getEntry list set delete"),
    ...within("kv.transaction().collection().index", "byMail.get byMail.list byDay.list"),
    "kv.queue().ops",
    "kv.queue().work().commit",
    "kv.cron().commit"
  ],
  "they only wait for a declaration, which is repeated in the background until it succeeds": [
    ...within("kv.collection().index", "byMail.ready byDay.ready")
  ],
  "they write in the background until that succeeds, and report no error of a commit": [
    ...within("kv", "close cron cron().close queue().work queue().work().close election().resign"),
    ...within("kv", "lease().release lock().release tryLock().release election().campaign().resign")
  ],
  "they pass on one call to the node, which changes no key": [
    ...within("kv", "join transferLeadership"),
    ...within("kv.members", "add remove promote demote updateAddress")
  ],
  "its bulk calls are those of the command line": ["kv.dashboard"]
}

/** Symbols name iterators, the disposal that another call does too, and what is no part of the API. */
export const listUndecidedCalls = (offered: Iterable<string>): ReadonlyArray<string> => {
  const decided = new Set([...Object.keys(commitCases), ...Object.values(withoutCase).flat()])
  return [...offered].filter((name) => name.startsWith("kv.") && !name.includes("Symbol(") && !decided.has(name))
}
