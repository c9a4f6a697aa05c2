/** Tokens on three real nodes, with the commands: revocation under load, restarts, a join, a backup and a recovery. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { send } from "../access/Guarded.ts"
import { runCommand } from "./Commands.ts"
import { exchangeKeys, startCluster, type TestCluster } from "./TestCluster.ts"
import { eventually, type NodeProcess, patience, startNode, temporaryDirectory, testLimitMs } from "./TestNode.ts"

const run = Effect.fnUntraced(function*(...args: ReadonlyArray<string>) {
  const { status, stderr, stdout } = yield* runCommand(args)
  assert.strictEqual(status, 0, stderr)
  return stdout.trim()
})

const asOperator = (cluster: TestCluster, words: string) =>
  run(...words.split(" "), "--data-dir", cluster.dirOf("n2"), "--timeout", "60s")

const kill = (node: NodeProcess) => Effect.andThen(node.signal("SIGKILL"), node.ended)

/** Asks until the node has this answer. Before, it may only be unavailable, or answer `early`. */
const answers = ({ ready }: NodeProcess, token: string | null, line: string, wanted: number, early = 503) =>
  eventually(
    `${wanted} for ${line}`,
    patience,
    Effect.map(send(ready.http, token, line), ({ status, text }) => {
      assert.oneOf(status, [wanted, early, 503], text)
      return status === wanted ? true : undefined
    })
  )

/** No member that has confirmed the revocation serves a request that begins after it. */
const revokeUnderLoad = Effect.fnUntraced(function*(cluster: TestCluster, token: string, admin: string) {
  let unconfirmed: ReadonlyArray<string> | null = null
  const served = new Set<string>()
  const load = Effect.fnUntraced(function*(id: string, { ready }: NodeProcess, line: string) {
    for (let after = 0; after < 10;) {
      const known = unconfirmed
      const { status } = yield* send(ready.http, token, line)
      if (status === 200) served.add(`${id} ${line}`)
      if (known !== null && !known.includes(id)) assert.oneOf(status, [401, 503], `${id}: ${line}`)
      if (known !== null && status === 401) after++
    }
  })
  const lines = ["PUT /v1/kv/shop/a", "GET /v1/kv?prefix=shop/", "GET /v1/kv/shop/k?consistency=stale"]
  const loads = [...cluster.nodes].flatMap(([id, node]) => [...lines, ...lines].map((line) => load(id, node, line)))
  const running = yield* Effect.forkChild(Effect.all(loads, { concurrency: "unbounded" }))
  yield* eventually("all nodes serve", patience, Effect.sync(() => served.size === 9 ? true : undefined))
  const { status, text } = yield* send(cluster.nodes.get("n2")!.ready.http, admin, "DELETE /v1/tokens/shop?timeout=60s")
  assert.strictEqual(status, 200, text)
  unconfirmed = JSON.parse(text).unconfirmed
  yield* Fiber.join(running)
})

const restored = Effect.fnUntraced(function*(backup: string, dir: string, ...flags: ReadonlyArray<string>) {
  assert.match(yield* run("restore", backup, "--data-dir", dir, ...flags), /^shop +write .*"shop\/"$/m)
  return yield* startNode(dir, [])
})

it.live(
  "tokens hold on all nodes, from the first request after a start, and in backups",
  () =>
    Effect.scoped(Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      yield* exchangeKeys(["n1", "n2", "n3", "n4"].map((id) => path.join(dir, id)))
      const cluster = yield* startCluster(dir, ["n1", "n2", "n3"])
      const node = (id: string) => cluster.nodes.get(id)!
      const operatorFile = path.join(cluster.dirOf("n3"), "operator.token")
      const oldOperator = fs.readFileSync(operatorFile, "utf8").trim()
      fs.chmodSync(operatorFile, 0o644)

      yield* kill(node("n3"))
      const shop = yield* asOperator(cluster, "token create shop --role write --prefix shop/ --expires 90d")
      const root = JSON.parse(yield* asOperator(cluster, "token create root --role admin --json"))
      assert.include(root.unconfirmed, "n3")
      yield* answers(yield* cluster.restart("n3"), null, "PUT /v1/kv/open", 401)
      yield* answers(node("n3"), oldOperator, "GET /v1/kv", 401)
      assert.strictEqual(fs.statSync(operatorFile).mode & 0o777, 0o600)

      const at = ["--endpoint", node("n1").ready.http, "--timeout", "60s"]
      const [tokenFile, backup] = [path.join(dir, "root.token"), path.join(dir, "backup")]
      const statusOf = (key: string, env: Record<string, string>) =>
        Effect.map(runCommand(["set", key, "v", ...at], { env }), ({ status }) => status)
      assert.strictEqual(yield* statusOf("shop/k", { DISTKV_TOKEN: shop }), 0)
      assert.strictEqual(yield* statusOf("other", { DISTKV_TOKEN: shop }), 7)
      assert.strictEqual(yield* statusOf("shop/k", {}), 7)
      fs.writeFileSync(tokenFile, `\ufeff${root.token}\r\n`, "utf16le")
      yield* run("backup", backup, "--token-file", tokenFile, ...at)

      yield* revokeUnderLoad(cluster, shop, root.token)

      const joining = yield* startNode(cluster.dirOf("n4"), ["--join", node("n1").ready.raft])
      yield* answers(joining, null, "GET /v1/kv/shop/k?consistency=stale", 401, 404)
      yield* answers(joining, null, "GET /v1/kv/shop/k", 401)
      yield* answers(joining, root.token, "GET /v1/kv/shop/k", 200)
      yield* Effect.forEach([joining, ...cluster.nodes.values()], kill)

      yield* run("recover", "--data-dir", cluster.dirOf("n2"), "--force-new-cluster")
      yield* answers(yield* cluster.restart("n2"), shop, "GET /v1/kv/shop/k", 401)
      yield* answers(node("n2"), root.token, "GET /v1/kv/shop/k", 200)
      yield* answers(yield* restored(backup, path.join(dir, "with")), shop, "GET /v1/kv/shop/k", 200)
      yield* answers(yield* restored(backup, path.join(dir, "without"), "--no-tokens"), null, "GET /v1/kv/shop/k", 200)
    })),
  testLimitMs
)
