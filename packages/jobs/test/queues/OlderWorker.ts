/** A model of the txns of a worker of 0.3.0. It knows no lanes or suspects, and drops unknown fields. */
import { DistKv, Guard, Op } from "@distkv/core"
import { Effect } from "effect"

const parse = (value: Uint8Array) => JSON.parse(new TextDecoder().decode(value))

/** It writes `done/<number>` with each completion, so that its jobs are counted like the others. */
export const runOlderWorker = Effect.gen(function*() {
  const kv = yield* DistKv
  const { id: lease } = yield* kv.lease({ ttl: 2000 })
  while (true) {
    yield* Effect.sleep(100)
    const { entries } = yield* kv.list({ prefix: "queue/q/ready/", limit: 4 })
    for (const { key, modRevision, value } of entries) {
      const [claim = "", element = ""] = ["claim", "element"].map((kind) => `queue/q/${kind}/${key.split("/").at(-1)}`)
      const { attempts, bytes } = parse(value)
      const claimed = yield* kv.txn({
        if: [Guard.modRevision(key, "=", modRevision), Guard.absent(claim)],
        then: [
          Op.get(element),
          Op.set(key, JSON.stringify({ attempts: attempts + 1, bytes })),
          Op.set(claim, "", { lease })
        ]
      })
      if (!claimed.succeeded) continue
      yield* Effect.sleep(50)
      const done = Op.set(`done/${parse(claimed.responses[0]!.value).element}`, "")
      yield* kv.txn({
        if: [Guard.modRevision(claim, "=", claimed.revision)],
        then: [done, Op.delete(claim), Op.delete(key), Op.delete(element)]
      })
    }
  }
}).pipe(Effect.scoped, Effect.ignore, Effect.delay(100), Effect.forever)
