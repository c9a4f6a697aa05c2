/** Patroni, which speaks the JSON form of the protocol, and follows the addresses in the list of members. */
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { eventually, expectSame, expectTrue, type Judge, type Score } from "../Judge.ts"
import { type Store, withStore } from "../stores/Store.ts"
import { type Member, prepareMembers, type Site, ttlSeconds, unpackPatroni } from "./Members.ts"

const awaitResult = (member: Member, sql: string, expected: string): Promise<void> =>
  eventually(`${sql} gives ${expected}`, async () => expectSame(await member.query(sql), expected))

const awaitSum = (member: Member, sum: number): Promise<void> =>
  awaitResult(member, "select sum(n) from t", String(sum))

const awaitRoles = (member: Member, ...expected: ReadonlyArray<string>): Promise<void> =>
  eventually("the members have their roles", async () => {
    const { members } = JSON.parse(await member.ask("cluster")) as { members: Array<{ name: string; role: string }> }
    expectSame(members.map(({ name, role }) => `${name} ${role}`).sort(), expected)
  })

const writeAsPrimary = async (member: Member, sql: string): Promise<void> => {
  await eventually("the member is the primary", () => member.ask("primary"))
  await eventually("it takes a write", () => member.query(sql))
}

const joinAsReplica = async (member: Member, sum: number): Promise<void> => {
  member.launch()
  await awaitSum(member, sum)
  await eventually("the member is a replica", () => member.ask("replica"))
  await awaitRoles(member, "a leader", "b replica")
}

const runChecks = async (score: Score, store: Store, { a, b }: Site): Promise<void> => {
  a.launch()
  const found = () => writeAsPrimary(a, "create table t (n int); insert into t values (1)")
  if (!await score.check("the first member creates the cluster and becomes the primary", found)) return
  if (!await score.check("the second one finds it and becomes its replica", () => joinAsReplica(b, 1))) return
  await score.check("a change of the configuration reaches both", async () => {
    await b.ask("config", "PATCH", { postgresql: { parameters: { work_mem: "7MB" } } })
    for (const member of [a, b]) await awaitResult(member, "show work_mem", "7MB")
  })
  await score.check("the primary stays for longer than its lease, while the store's leader is killed", async () => {
    await store.killLeader()
    for (const end = performance.now() + (ttlSeconds + 5) * 1000; performance.now() < end; await sleep(1000)) {
      expectSame(await Promise.all([a, b].map(({ query }) => query("select pg_is_in_recovery()"))), ["f", "t"])
    }
  })
  await score.check("a switchover exchanges the roles", async () => {
    // On a slow machine, Patroni answers that the status is unknown. Only the result counts.
    await a.ask("switchover", "POST", { leader: "a", candidate: "b" })
      .catch((error: Error) => score.note("note", error.message))
    await writeAsPrimary(b, "insert into t values (2)")
    await awaitSum(a, 3)
    await awaitRoles(a, "a replica", "b leader")
  })
  await score.check("the replica takes over from a killed primary when the lease has ended", async () => {
    const began = performance.now()
    await b.kill()
    await writeAsPrimary(a, "insert into t values (4)")
    // The lease was last renewed at most one loop and one retry time earlier.
    const seconds = (performance.now() - began) / 1000
    expectTrue(seconds >= ttlSeconds - 10, `it took over after ${seconds} s`)
    await awaitRoles(a, "a leader")
  })
  await score.check("the killed member comes back as a replica", () => joinAsReplica(b, 7))
}

export const patroni: Judge = {
  name: "patroni",
  about: "two PostgreSQL servers under Patroni, over JSON",
  install: async () => void await unpackPatroni(),
  run: ({ folder, product, score }) =>
    withStore(product, join(folder, "store"), { size: 3, credentials: "password" }, async (store) => {
      const site = await prepareMembers(folder, store)
      score.note("note", site.version)
      await runChecks(score, store, site)
      await Promise.all([site.a.kill(), site.b.kill()])
    })
}
