/** Tests which servers get the operator's token. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import * as fs from "node:fs"
import * as http from "node:http"
import type * as net from "node:net"
import * as path from "node:path"
import { writeOperatorFiles } from "../../src/access/OperatorFiles.ts"
import { newSecret, operatorStart } from "../../src/access/Secrets.ts"
import { reachesNode } from "../../src/cli/LocalNode.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { runInProcess } from "./InProcess.ts"

/** A server that is not a node, so that a command tries the next endpoint. It records whether requests had a token. */
const recorder = Effect.gen(function*() {
  const tokens: Array<boolean> = []
  const server = http.createServer((request, response) => {
    tokens.push(request.headers.authorization !== undefined)
    response.writeHead(404).end()
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close().closeAllConnections())
  )
  const { port } = server.address() as net.AddressInfo
  return { port, url: `http://127.0.0.1:${port}`, take: () => [...new Set(tokens.splice(0))] }
})

describe("the operator's token", () => {
  // fails-with: operator-token-to-any-server
  it.live("goes to another server only if a flag asks for it", () =>
    Effect.gen(function*() {
      const [dir, own, other] = [yield* temporaryDirectory, yield* recorder, yield* recorder]
      const token = Redacted.make(newSecret(operatorStart))
      yield* writeOperatorFiles(dir, { url: "http://kv1.invalid:11000", host: "0.0.0.0", port: own.port }, token)
      const env = { DISTKV_DATA_DIR: dir, DISTKV_ENDPOINT: `${other.url},${own.url}` }
      for (const args of [["get", "k"], ["list"], ["status"]]) {
        yield* runInProcess(args, { env })
        assert.deepStrictEqual([other.take(), own.take()], [[false], [true]], args[0])
      }
      yield* runInProcess(["get", "k", "--data-dir", dir], { env })
      assert.deepStrictEqual([other.take(), own.take()], [[true], [true]])
      // A stored directory may have only the URL.
      fs.rmSync(path.join(dir, "operator.listen"))
      fs.writeFileSync(path.join(dir, "operator.url"), `${own.url}\n`)
      yield* runInProcess(["get", "k"], { env })
      assert.deepStrictEqual([other.take(), own.take()], [[false], [true]])
    }))

  it("belongs to the advertised URL, and to the local addresses that the node listens on", () => {
    const reached = (listen: string) =>
      [
        "https://kv1:8443",
        "http://kv1:8443",
        "https://kv2:80",
        "ssh://127.0.0.1:80",
        "http://127.0.0.1",
        "http://localhost:80",
        "http://127.0.0.1:81",
        "http://192.0.2.77"
      ]
        .filter((endpoint) => reachesNode(endpoint, { url: "https://kv1:8443", listen }))
    for (const listen of ["127.0.0.1:80", "0.0.0.0:80", "[::]:80"]) {
      assert.deepStrictEqual(reached(listen), ["https://kv1:8443", "http://127.0.0.1", "http://localhost:80"], listen)
    }
    assert.deepStrictEqual(reached("192.0.2.77:80"), ["https://kv1:8443", "http://192.0.2.77"])
  })
})
