/** Tests `examples/service`: three identical replicas, started with the documented variables. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { fileURLToPath } from "node:url"
import { drawPorts } from "../../src/plan/FreePorts.ts"
import { eventually, type Program, spawnProgram, temporaryDirectory, within } from "./TestNode.ts"

const file = fileURLToPath(new URL("../../../../examples/service/main.ts", import.meta.url))
const limit = Duration.minutes(2)

interface Place {
  readonly DISTKV_DATA_DIR: string
  readonly PORT: string
}

/** The environments of three replicas. They differ only in directory and ports. */
const places = Effect.gen(function*() {
  const home = yield* temporaryDirectory
  const ports = (yield* drawPorts("127.0.0.1", 6)) ?? []
  const peers = ports.slice(3).map((port) => `127.0.0.1:${port}`)
  const shared = {
    DISTKV_SECRET: crypto.randomUUID(),
    ADMIN_PASSWORD: "sesame",
    DISTKV_PEERS: peers.join(","),
    DISTKV_ELECTION_TIMEOUT: "300ms",
    DISTKV_HEARTBEAT: "60ms",
    DISTKV_REPLACE_AFTER: "600ms"
  }
  return peers.map((address, i) => ({
    ...shared,
    DISTKV_DATA_DIR: path.join(home, `n${i}`),
    DISTKV_RAFT: address,
    PORT: String(ports[i])
  }))
})

const start = (place: Place) => spawnProgram([], { file, env: { ...place } })

interface Answer {
  readonly status: number
  readonly body: string
}

/** The answer, or undefined if nothing listens yet. */
const ask = ({ PORT }: Place, name: string, url?: string): Effect.Effect<Answer | undefined> =>
  Effect.promise(async () => {
    const put = { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify({ url }) }
    try {
      const reply = await fetch(`http://127.0.0.1:${PORT}/links/${name}`, url === undefined ? {} : put)
      return { status: reply.status, body: await reply.text() }
    } catch {
      return undefined
    }
  })

/** Polls until the cluster has a leader. Until then, every answer must be a 503 from the store. */
const answered = (place: Place, process: Program, name: string, url?: string) =>
  eventually(
    `the service on ${place.PORT} answers`,
    limit,
    Effect.map(ask(place, name, url), (answer) => {
      if (answer?.status !== 503) return answer
      assert.include(answer.body, "NoLeader")
      return undefined
    }),
    () => process.stdout() + process.stderr()
  )

/** Waits until the replica says why it founds no cluster. Its service must not listen meanwhile. */
const waitsToFound = Effect.fnUntraced(function*(place: Place, process: Program) {
  const hasSaid = () => process.stdout().includes("no cluster can be founded yet: no answer from") || undefined
  yield* eventually("the replica waits", limit, Effect.sync(hasSaid), () => process.stdout() + process.stderr())
  assert.isUndefined(yield* ask(place, "a"))
})

/** True if the replica's dashboard knows that one voter may fail, which a follower learns from the leader. */
const showsTolerance = ({ PORT }: Place): Effect.Effect<true | undefined> =>
  Effect.promise(async () => {
    const headers = { authorization: `Basic ${btoa("admin:sesame")}`, "distkv-dashboard": "1" }
    const reply = await fetch(`http://127.0.0.1:${PORT}/admin/jobs?api=v1/cluster`, { headers })
    return (await reply.text()).includes('"failureTolerance":1') || undefined
  })

describe("a service of three identical replicas", () => {
  it.live(
    "forms one cluster from late starts, and keeps it when the first loses its directory",
    () =>
      Effect.gen(function*() {
        const [one, two, three] = yield* places
        if (one === undefined || two === undefined || three === undefined) return assert.fail("there are three")
        const first = yield* start(one)
        yield* waitsToFound(one, first)
        const second = yield* start(two)
        yield* waitsToFound(two, second)
        const third = yield* start(three)

        const link = { status: 200, body: JSON.stringify({ url: "https://example.org/a" }) }
        assert.deepStrictEqual(yield* answered(three, third, "a", "https://example.org/a"), link)
        assert.strictEqual((yield* answered(one, first, "a", "https://example.org/b")).status, 409)
        assert.deepStrictEqual(yield* answered(two, second, "a"), link)
        for (const place of [one, two, three]) yield* eventually("a healthy dashboard", limit, showsTolerance(place))

        yield* first.signal("SIGKILL")
        yield* within("the killed process is gone", limit, first.ended)
        fs.rmSync(one.DISTKV_DATA_DIR, { recursive: true })
        assert.strictEqual((yield* answered(two, second, "none")).status, 404)
        assert.strictEqual((yield* answered(two, second, "b", "https://example.org/b")).status, 200)

        // The empty replica founds nothing even while no member answers.
        for (const process of [second, third]) yield* process.signal("SIGSTOP")
        const again = yield* start(one)
        yield* waitsToFound(one, again)
        for (const process of [second, third]) yield* process.signal("SIGCONT")
        assert.deepStrictEqual(yield* answered(one, again, "a"), link)
        assert.strictEqual((yield* answered(one, again, "b")).status, 200)

        for (const process of [again, second, third]) yield* process.signal("SIGTERM")
        for (const process of [again, second, third]) {
          yield* within("the service stops", limit, process.ended, process.stderr)
        }
      }),
    600_000
  )
})
