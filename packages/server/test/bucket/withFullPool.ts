/** Uses a mock of S3 by name, while libuv's only thread waits for a writer of the FIFO in the argument. */
import { Effect } from "effect"
import { once } from "node:events"
import { closeSync, open, openSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { buffer } from "node:stream/consumers"
import { openBucket } from "../../src/bucket/openBucket.ts"
import { MockS3 } from "./MockS3.ts"

const mock = new MockS3()
const server = createServer((request, response) =>
  void buffer(request).then(async (bytes) => {
    const body = bytes.length === 0 ? null : new Uint8Array(bytes)
    const init = { method: request.method!, headers: request.headers as Record<string, string>, body }
    const reply = await mock.answer(new Request(`http://localhost${request.url}`, init))
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(await reply.bytes())
  })
).listen(0, "127.0.0.1").unref()
await once(server, "listening")

const fifo = process.argv[2]!
open(fifo, "r", () => process.exit())
const results = await Effect.runPromise(Effect.gen(function*() {
  const endpoint = `http://localhost:${(server.address() as AddressInfo).port}`
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" }
  const bucket = yield* openBucket({ url: "s3://shop/kv", endpoint, credentials })
  const create = bucket.create("a", Uint8Array.of(7))
  const listKeys = Effect.map(bucket.list(""), ({ keys }) => keys)
  return yield* Effect.all([create, create, bucket.read("a"), listKeys, bucket.remove("a"), listKeys])
}))
process.stdout.write(results.join(), () => closeSync(openSync(fifo, "w")))
