import { type DistKv, DistKvError } from "distkv/promises"
import { setTimeout as sleep } from "node:timers/promises"

const temporary = new Set(["OutcomeUnknown", "NoLeader", "DeadlineExceeded", "Overloaded"])

export const makeCompareAndSwap = async (kv: DistKv) => {
  const { session } = await kv.openSession()
  let sequence = 0

  return async (key: string, value: string, ifRevision: number): Promise<boolean> => {
    const idempotencyKey = { session, sequence: ++sequence } // the same for all attempts
    for (let attempt = 1;; attempt++) {
      try {
        await kv.set(key, value, { ifRevision, idempotencyKey })
        return true
      } catch (error) {
        if (!(error instanceof DistKvError)) throw error
        if (error.code === "CompareFailed") return false
        if (!temporary.has(error.code) || attempt === 10) throw error
        await sleep(100 * attempt)
      }
    }
  }
}
