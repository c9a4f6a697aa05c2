/** Keys, transactions, watches and sessions. */
import { assert } from "vitest"
import { type Steps, takeAll, takeUntil, type Tools } from "./Step.ts"

const comparisons = ["=", "!=", "<", ">"] as const

const write = async ({ draw, kv, see }: Tools): Promise<void> => {
  const { pick } = draw.random
  const choose = () => ({ ...draw.options(), previous: draw.flag(), ...pick([{}, {}, { ifRevision: 0 }]) })
  const set = () => {
    const attached = pick([{}, {}, { ttl: "1h" }, { keepLease: true }, { lease: 404 }] as const)
    return kv.set(draw.key(), draw.value(), { ...choose(), ...attached })
  }
  const calls = [
    ...draw.some(8, () => set),
    () => kv.setMany(draw.some(4, () => [draw.key(), draw.value()]), draw.options()),
    () => kv.delete(draw.key(), choose()),
    () => kv.deleteRange({ ...draw.options(), ...draw.range(), limit: pick([undefined, 1, 1, 2]) })
  ]
  for (const call of draw.random.shuffle(calls)) await see(call())
}

const read = async ({ draw, kv, see, start }: Tools): Promise<void> => {
  const { pick } = draw.random
  const choose = () => ({
    ...draw.options(),
    ...pick(
      [{}, { consistency: "stale" }, { consistency: "lease" }, { atRevision: start }, { minRevision: start }] as const
    )
  })
  const range = () => ({ ...choose(), ...draw.range(), keysOnly: draw.flag(), reverse: draw.flag() })
  for (const key of draw.some(5, () => draw.key())) await see(kv.get(key, choose()))
  await see(kv.getMany(["absent", draw.key()], choose()))
  await see(kv.getMany(draw.some(5, () => draw.key()), choose()))
  await see(
    kv.list({ ...range(), count: draw.flag(), limit: pick([undefined, 1, 3]), after: pick([undefined, "k/b"]) })
  )
  await see(takeAll(kv.entries(range())))
}

const transact = async ({ Guard, Op, draw, kv, see, start }: Tools): Promise<void> => {
  const { int, pick, shuffle } = draw.random
  const guards = shuffle([
    Guard.version(draw.key(), pick(comparisons), int(0, 2)),
    Guard.createRevision(draw.key(), pick(comparisons), start),
    Guard.modRevision(draw.key(), pick(comparisons), start),
    Guard.lease(draw.key(), pick(comparisons), 0),
    Guard.value(draw.key(), pick(comparisons), draw.value()),
    Guard.absent(draw.key()),
    Guard.present(draw.key()),
    Guard.empty(draw.range())
  ])
  const drawBranch = () =>
    shuffle([
      Op.set(draw.key(), draw.value(), { previous: draw.flag() }),
      Op.set(draw.key(), draw.value(), { ttl: "1h" }),
      Op.delete(draw.key(), { previous: draw.flag() }),
      Op.deleteRange({ prefix: "k/a" }),
      Op.get(draw.key(), { atRevision: pick([undefined, start]) }),
      Op.list({ ...draw.range(), limit: int(1, 3), count: draw.flag() })
    ]).slice(0, int(0, 4))
  await see(kv.txn({ if: guards.slice(0, int(0, 2)), then: drawBranch(), else: drawBranch() }, draw.options()))
}

export const keySteps: Steps = {
  "reads and writes": async (tools) => {
    for (const run of tools.draw.random.shuffle([write, write, read, read, transact, transact, transact])) {
      await run(tools)
    }
  },

  "writes that are not awaited": async ({ draw, kv, own, see }) => {
    const values = [draw.value(40_000), ...draw.some(8, () => draw.value())]
    await Promise.all(values.map((value, n) => kv.setMany([[own + n, value], [own, value]], draw.options())))
    await see((await takeAll(kv.entries({ prefix: own }))).map(({ key, value }) => [key, value]))
  },

  watch: async (tools) => {
    const { draw, kv, see, start } = tools
    await write(tools)
    await transact(tools)
    const { revision } = await kv.set("k/a", "last", draw.options())
    const changes = kv.watch(draw.flag() ? { prefix: "k/" } : { key: "k/a" }, {
      sinceRevision: start,
      previous: draw.flag()
    })
    await see(takeUntil(changes, (message) => message.type === "Changes" && message.revision === revision))
    const first = await takeUntil(kv.watch(draw.range(), { initial: true }), ({ type }) => type === "Started")
    await see(first.flatMap((message) => message.type === "Present" ? message.entries : []))
  },

  modify: async ({ draw, kv, own, see }) => {
    const changes = [{ value: draw.value() }, { value: draw.value(), ttl: "1h" }, "delete", null, null] as const
    for (const change of draw.random.shuffle(changes)) {
      await see(kv.modify(own, (entry) => [entry, change], draw.options()))
    }
    const append = (n: number) =>
      kv.modify(`${own}all`, (entry) => [n, { value: Uint8Array.of(...entry?.value ?? [], n) }], draw.options())
    const results = await Promise.all([append(99), ...draw.some(30, append)])
    assert.deepStrictEqual([...(await kv.get(`${own}all`))!.value], results.map(({ result }) => result))
  },

  sessions: async ({ draw, kv, own, see }) => {
    const { session } = await kv.openSession(draw.options())
    const value = draw.value()
    for (const sequence of [1, 1, "2"]) {
      await see(kv.set(own, value, { ...draw.options(), idempotencyKey: { session, sequence } }))
    }
    for (const sequence of [1, 3]) await see(kv.outcome(session, sequence, draw.options()))
  },

  compact: async ({ draw, kv, own, see, start }) => {
    await kv.set(own, "first", draw.options())
    await see(kv.compact((await kv.set(own, "second", draw.options())).revision, draw.options()))
    await see(kv.get(own, { atRevision: start }))
    await see(takeUntil(kv.watch({ key: own }, { sinceRevision: start }), ({ type }) => type === "Changes"))
  },

  "calls that are refused": async ({ draw, kv, see }) => {
    await see(kv.set(draw.key(), draw.value(), { signal: AbortSignal.abort() }))
    await see(kv.set(draw.key(), "\ud800"))
    await see(kv.set(draw.key(), "", { tll: 1 } as never))
    await see(kv.get(""))
    await see(kv.deleteRange({}))
    await see(kv.list({ limit: 10_001 }))
  }
}
