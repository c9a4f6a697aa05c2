/**
 * Random commands on two machines and on the sequential model. One machine applies each at once, as a replay does. The
 * other prepares it in small parts, and goes through checkpoints and snapshots. The log rises from level 5 to 6.
 */
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { auditMachine, drawRecord, findNewDuplicates, indexSpecs, SequentialStore } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import type { Command } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import type { TxnOperation } from "../../src/domain/Txn.ts"
import { applyInParts, Machine } from "../store/Machine.ts"
import { advanceClock, configure, declareSpec, put, putMany, setOp, txn } from "./Commands.ts"

const keys = ["", "a", "a1", "a2", "b", "c", "é", "😀"].map((name) => `n/ix/${name}` as Key)
const lease = 1 as LeaseId

const drawOps = (random: Prng): ReadonlyArray<TxnOperation> =>
  keys.filter(() => random.chance(0.3)).map((key) =>
    random.chance(0.7) ? setOp(key, drawRecord(random)) : { _tag: "Delete", key, previous: false }
  )

const drawCommand = (random: Prng, { inner }: Machine, step: number): Command => {
  const [key, record, most] = [random.pick(keys), drawRecord(random), random.int(1, 4)]
  const isExtended = inner.membership.level! > 5
  const spec = random.pick(indexSpecs.filter(({ defaults, nulls }) => isExtended || (defaults ?? nulls) === undefined))
  const declare = declareSpec(spec, isExtended && random.chance(0.5) ? "token" : undefined, most)
  const index = random.pick([...inner.tables.indexes.all, { id: 1, prefix: key }])
  const range = random.pick([{ _tag: "Prefix", prefix: key }, { _tag: "All" }] as const)
  return random.pick<Command>([
    ...Array.from({ length: 5 }, () => put(key, record)),
    put(random.pick([".a", ".z", ".distkv/index/x"]), 1),
    { ...put(key, record), ttl: random.int(1, 3000) },
    { ...put(key, record), leaseId: lease },
    { ...put(key, ""), value: new Uint8Array(), keepValue: true, leaseId: random.pick([lease, null]) },
    putMany(keys.filter(() => random.chance(0.3)).map((one) => [one, drawRecord(random)])),
    txn(...drawOps(random)),
    {
      ...txn({ ...setOp(key, record) }, { ...setOp("l", 1), leaseId: lease } as TxnOperation),
      grant: { lease, ttl: 9, owner: null }
    },
    { _tag: "NestedTxn", forks: [], steps: drawOps(random).map((operation) => ({ side: 0, operation })) },
    { _tag: "Delete", key, ifRevision: null },
    random.pick<Command>([
      { _tag: "DeleteRange", range },
      { _tag: "DeleteRange", range, limit: most },
      txn({ _tag: "DeleteRange", range, limit: random.pick([null, most]) }, { _tag: "DeleteRange", range, limit: 1 })
    ]),
    random.pick<Command>([{ _tag: "GrantLease", lease, ttl: 9, owner: null }, {
      _tag: "EndLease",
      lease,
      expired: true
    }]),
    advanceClock(100 * step, 100),
    declare,
    random.chance(0.3) ? { _tag: "DropIndex", id: index.id, prefix: index.prefix } : declare,
    ...[false, false, true].map((drops): Command => ({ _tag: "AdvanceIndex", id: index.id, drops, most }))
  ])
}

const show = ({ inner }: Machine): ReadonlyArray<string> =>
  Array.from(
    inner.scan({ prefix: null, from: null, to: null, reverse: false, keysOnly: false }),
    ({ key, modRevision, value }) => `${key}=${Buffer.from(value).toString()}@${modRevision}`
  ).sort()

it.each(listSeeds(isFull ? 300 : 8))("I300, I301: seed %i leaves exactly the entries of the records", (seed) => {
  const random = makePrng(seed)
  const [direct, model] = [new Machine(), new SequentialStore()]
  let prepared = new Machine()
  let before = auditMachine(direct.inner)
  const refusals = new Set<string>()
  for (let step = 0; step < 400; step++) {
    const command = step === 0 || step === 100 ? configure(step === 0 ? 5 : 6) : drawCommand(random, direct, step)
    const outcome = direct.apply(command)
    const between = (part: number) => part === 2 && random.chance(0.2) && prepared.checkpoint()
    assert.deepStrictEqual(applyInParts(prepared, command, random.pick([1, 5000]), between).outcome, outcome)
    assert.strictEqual(prepared.inner.digest.current, direct.inner.digest.current)
    model.execute(command)
    const expected = Array.from(model.entries, ([key, { modRevision, value }]) => `${key}=${value}@${modRevision}`)
      .sort()
    for (const machine of [direct, prepared]) assert.deepStrictEqual(show(machine), expected, command._tag)
    assert.deepStrictEqual(
      [direct.inner.counters.keys, direct.inner.leases.find(lease) !== undefined],
      [expected.length, model.leases.has(lease)]
    )
    const after = auditMachine(direct.inner)
    assert.isEmpty([...after.problems, ...findNewDuplicates(before, after)])
    before = after
    if (outcome._tag === "IndexRefused") refusals.add(outcome.flaw)
    if (random.chance(0.05)) prepared = Machine.of(prepared)
  }
  assert.includeMembers([...refusals], ["duplicate", "overlong"])
})

it.each([5, 6])("the model refuses the same declarations of several owners at level %i", (level) => {
  const [random, machine, model] = [makePrng(level), new Machine(), new SequentialStore()]
  const declarations = Array.from({ length: 400 }, (_, n) => {
    const spec = { prefix: random.chance(0.1) ? random.pick(["u/", "u/a", "u/b"]) : `v${n}/`, on: [`field${n}`] }
    return declareSpec(spec, level > 5 ? random.pick(["a", "a", "a", "b", undefined]) : undefined)
  })
  for (const command of [configure(level), ...declarations]) {
    machine.apply(command)
    model.execute(command)
    assert.strictEqual(model.revision, machine.inner.revision)
  }
  assert.isAbove(machine.inner.tables.indexes.all.length, level > 5 ? 200 : 63)
})
