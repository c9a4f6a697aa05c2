/** Each node numbers its own receipts. Bug: it saves its counter every second, so a restart reuses numbers. */
import type { DistKv } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"

const makeTill = async (kv: DistKv, node: string, hasBug: boolean): Promise<() => Promise<string>> => {
  const counters = kv.collection<number>("counters/")
  let last = await counters.get(node) ?? 0
  let saved = last
  const save = async (): Promise<void> => {
    if (saved < last) saved = (await counters.update(node, (stored) => Math.max(stored, last), { initial: 0 })).value
  }
  if (hasBug) setInterval(() => void save(), 1000)
  return async () => {
    const number = ++last
    if (!hasBug) await save()
    return `${node}-${number}`
  }
}

export const exploreReceipts = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ always }) => {
    const printed = new Set<string>()
    return {
      service: (kv, node) => makeTill(kv, node, hasBug),
      actions: {
        print: async (nextNumber) => {
          const number = await nextNumber()
          always(!printed.has(number), `receipt ${number} was printed twice`)
          printed.add(number)
        }
      }
    }
  }, options)
