/** Sizes and counts on both sides of each threshold. */
import { valueThresholds } from "./Draw.ts"
import { type Steps, takeAll } from "./Step.ts"

const makeKeys = (prefix: string, length: number): Array<string> => Array.from({ length }, (_, n) => prefix + n)

export const sizeSteps: Steps = {
  "sizes of values": async ({ draw, kv, own, see }) => {
    for (const threshold of Object.values(valueThresholds)) {
      // Some thresholds count the key and a header too.
      for (const size of [Math.max(0, threshold - 200), threshold - draw.random.int(0, 1), threshold + 1]) {
        await see(kv.set(own, draw.value(size), { ...draw.options(), previous: draw.flag() }))
        await see(kv.get(own, draw.options()))
        await see(kv.delete(own, { ...draw.options(), ifRevision: 1 }))
      }
    }
  },

  "sizes of commands, pages and answers": async ({ Op, draw, kv, own, see }) => {
    const MiB = 2 ** 20
    for (const size of [MiB / 2 - 100, MiB - 100, MiB]) {
      await see(kv.setMany(makeKeys(own, 2).map((key) => [key, draw.value(size)]), draw.options()))
    }
    const keys = makeKeys(own, 17)
    for (const key of keys) await kv.set(key, draw.bytes(MiB), draw.options())
    for (const limit of [3, 6]) await see(kv.list({ ...draw.options(), prefix: own, limit }))
    for (const some of [keys.slice(2), keys]) {
      await see(kv.getMany(some, draw.options()))
      await see(kv.txn({ then: some.map((key) => Op.get(key)) }, draw.options()))
    }
    await see(kv.deleteRange({ ...draw.options(), prefix: own }))
  },

  "numbers of keys": async ({ Op, draw, kv, own, see }) => {
    for (const keys of [makeKeys(own, 128), makeKeys(own, 129), makeKeys(own, 1001)]) {
      await see(kv.setMany(keys.map((key) => [key, draw.value(4)]), draw.options()))
      await see(kv.getMany(keys, draw.options()))
      await see(kv.txn({ then: keys.map((key) => Op.delete(key)) }, draw.options()))
    }
    const fill = async (prefix: string, batches: number) => {
      for (const batch of makeKeys(prefix, batches)) {
        await kv.setMany(makeKeys(`${batch}/`, 125).map((key) => [key, ""]), draw.options())
      }
    }
    await fill(`${own}a`, 8)
    await kv.set(own, "", draw.options())
    for (const prefix of [`${own}a`, own]) {
      await see(kv.list({ ...draw.options(), prefix }))
      await see(takeAll(kv.entries({ ...draw.options(), prefix })))
    }
    await fill(`${own}b`, 72)
    for (const from of [own, `${own}a`]) await see(kv.deleteRange({ ...draw.options(), from, to: `${own}c` }))
  },

  "more calls at once than a session's window": async ({ draw, kv, own, see }) => {
    await Promise.all(makeKeys(own, 1100).map((key) => kv.set(key, draw.value(8), draw.options())))
    await see((await takeAll(kv.entries({ prefix: own }))).map(({ value }) => value))
  }
}
