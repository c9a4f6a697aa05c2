/** The cost of indexes beside handwritten ones, and of a page in a large collection. The nodes are in this process. */
import { type DistKv, open } from "@distkv/promises"
import { encryption } from "@distkv/transport-ssh"
import type { Options } from "../Options.ts"
import { type IndexRounds, indexRows } from "../report/IndexFigures.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

interface Issue {
  readonly slug: string
  readonly owner: string
  readonly updatedAt: string
  readonly text: string
}

type Call = (n: number) => Promise<unknown>

const few = 1000
const perOwner = 50

/** The `n`th write changes the time of one of `count` issues. Neighbours have different owners. */
const makeIssue = (n: number, count: number): readonly [id: string, issue: Issue] => [`i${n % count}`, {
  slug: `slug-${n % count}`,
  owner: `user-${n % (count / perOwner)}`,
  updatedAt: new Date(n * 1000).toISOString(),
  text: "x".repeat(150)
}]

const openIndexed = (kv: DistKv) =>
  kv.collection("issues/", undefined, {
    indexes: { bySlug: { on: ["slug"], unique: true }, byOwner: { on: ["owner", "updatedAt"] } }
  })

const writeIndexed = (kv: DistKv): Call => {
  const issues = openIndexed(kv)
  return (n) => issues.set(...makeIssue(n, few))
}

/** It reads and writes no more than it has to. */
const writeByHand = (kv: DistKv): Call => {
  const issues = kv.collection<Issue>("issues/")
  const toListKey = (id: string, { owner, updatedAt }: Issue): string => `owners/${owner}/${updatedAt}/${id}`
  return (n) =>
    kv.transaction(async (tx) => {
      const [id, issue] = makeIssue(n, few)
      const old = await tx.collection(issues).get(id)
      if (old?.slug !== issue.slug) {
        if (await tx.get(`slugs/${issue.slug}`) !== null) throw new Error(`${issue.slug} is taken`)
        if (old !== null) tx.delete(`slugs/${old.slug}`)
        tx.set(`slugs/${issue.slug}`, id)
      }
      if (old !== null) tx.delete(toListKey(id, old))
      tx.set(toListKey(id, issue), "")
      tx.collection(issues).set(id, issue)
    })
}

const fillAndPage = async (kv: DistKv, count: number): Promise<Call> => {
  const { byOwner } = openIndexed(kv).index
  await byOwner.ready()
  for (let first = 0; first < count; first += few) {
    const issues = Array.from({ length: few }, (_, i) => makeIssue(first + i, count))
    await kv.setMany(issues.map(([id, issue]) => [`issues/${id}`, JSON.stringify(issue)]), { timeout: "60s" })
  }
  return async (n) => {
    const owner = `user-${n * 7919 % (count / perOwner)}`
    const { entries } = await byOwner.list({ prefix: [owner], reverse: true, limit: 20 })
    if (entries.length !== 20) throw new Error(`${owner} has a page of ${entries.length}`)
  }
}

/** The microseconds of each call: of CPU time in all threads, or else by the clock. */
const time = async (call: Call, first: number, calls: number, callers: number, isCpu: boolean): Promise<number> => {
  const [usage, began] = [process.cpuUsage(), performance.now()]
  let next = 0
  await Promise.all(Array.from({ length: callers }, async () => {
    while (next < calls) await call(first + next++)
  }))
  const { system, user } = process.cpuUsage(usage)
  return (isCpu ? system + user : 1000 * (performance.now() - began)) / calls
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const many = options.keys?.[0] ?? (options.quick ? 5000 : 1_000_000)
  const rounds = options.rounds ?? (options.quick ? 1 : 7)
  const { print, save } = reporter("indexes", indexes.title, options)
  const openStore = (name: string) => open({ dataDir: testbed.makePath(name), logLevel: "warn" })
  const raw: IndexRounds = { single: [], concurrent: [], page: [] }
  /** The first round warms up. Writes continue their numbers, so that each changes its record. */
  const compare = async (row: keyof IndexRounds, own: Call, rival: Call, calls: number, callers: number) => {
    for (let round = 0; round <= rounds; round++) {
      const first = (row === "concurrent" ? 1e6 : 0) + round * calls
      const run = (call: Call) => time(call, first, options.quick ? few / 10 : calls, callers, row !== "page")
      const pair = { own: await run(own), rival: await run(rival) }
      if (round > 0) raw[row].push(pair)
    }
  }
  {
    await using indexed = await openStore("indexed")
    await using plain = await openStore("handwritten")
    await compare("single", writeIndexed(indexed), writeByHand(plain), 1000, 1)
    await compare("concurrent", writeIndexed(indexed), writeByHand(plain), 10_000, 64)
  }
  await using large = await openStore("large")
  await using small = await openStore("small")
  await compare("page", await fillAndPage(large, many), await fillAndPage(small, few), 2000, 1)
  const rows = Object.entries(indexRows).map(([row, { label }]) => [
    label,
    ...(["own", "rival"] as const).map((side) => whole(median(raw[row as keyof IndexRounds].map((pair) => pair[side]))))
  ])
  print(save({
    notes: [`one embedded node on disk; issues of 250 bytes with two indexes; the large store has ${whole(many)}`],
    tables: [
      { title: indexes.title, heads: ["", "first, µs", "second, µs"], rows },
      compareWithTargets("indexes", encryption, raw)
    ],
    charts: [],
    raw
  }))
}

export const indexes: Section = {
  name: "indexes",
  title: "Indexes",
  about: "a write with two indexes beside a handwritten transaction, and a page among a million records",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}
