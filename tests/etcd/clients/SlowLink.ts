/** Small calls beside large answers, on one connection over a throttled link. It counts bytes, and not time. */
import { once } from "node:events"
import * as http2 from "node:http2"
import * as net from "node:net"
import { join } from "node:path"
import { pipeline } from "node:stream/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { exchange } from "../Http.ts"
import { expectSame, expectTrue, type Judge, patienceMs } from "../Judge.ts"
import { type Member, withStore } from "../stores/Store.ts"

const bytesPerMs = 4000
const valueBytes = 1_000_000
const largeCount = 24

async function* throttle(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) yield await sleep(chunk.length / bytesPerMs, chunk)
}

/** Returns the bytes of large answers that arrived while a small call waited. */
const measureWait = async ({ url }: Member, windowBytes: number): Promise<number> => {
  const relay = net.createServer({ noDelay: true }, (client) => {
    const store = net.connect({ host: "127.0.0.1", port: Number(new URL(url).port), noDelay: true })
    // The end of the session cuts the relay off. Any earlier failure reaches the session's calls.
    pipeline(client.pipe(store), throttle, client).catch(() => client.destroy())
  }).listen(0, "127.0.0.1")
  await once(relay, "listening")
  const { port } = relay.address() as net.AddressInfo
  const session = http2.connect(`http://127.0.0.1:${port}`, { settings: { initialWindowSize: 4 * valueBytes } })
  let received = 0
  const get = (key: string): http2.ClientHttp2Stream =>
    session.request({ ":method": "POST", ":path": "/etcdserverpb.KV/Range", "content-type": "application/grpc" })
      .on("data", ({ length }: Buffer) => received += length)
      .end(Buffer.from([0, 0, 0, 0, 3, 0x0a, 1, key.charCodeAt(0)]))
  const wait = (stream: http2.ClientHttp2Stream, event: string) =>
    once(stream, event, { signal: AbortSignal.timeout(patienceMs) })
  try {
    await once(session, "connect")
    session.setLocalWindowSize(windowBytes)
    const large = Array.from({ length: largeCount }, () => get("b"))
    const small = Promise.all(large.map((stream) => wait(stream, "response"))).then(async () => {
      const before = received
      await wait(get("s"), "end")
      return received - before
    })
    const [waited] = await Promise.all([small, ...large.map((stream) => wait(stream, "end"))])
    expectTrue(received > largeCount * valueBytes, "an answer is incomplete")
    return waited
  } finally {
    session.destroy()
    relay.close()
  }
}

export const slowLink: Judge = {
  name: "slow-link",
  about: "a small call does not wait behind the large answers of its connection",
  install: async () => undefined,
  run: ({ folder, product, score }) =>
    withStore(product, join(folder, "store"), { size: 1 }, async ({ members }) => {
      const member = members[0]!
      const body = JSON.stringify({ key: btoa("b"), value: btoa("x".repeat(valueBytes)) })
      expectSame((await exchange(`${member.url}/v3/kv/put`, { method: "POST", body })).status, 200)
      for (const windowBytes of [64 * 1024, 1024 * 1024]) {
        await score.check(`with a window of ${windowBytes / 1024} KiB, it waits for less than a quarter`, async () => {
          const waited = await measureWait(member, windowBytes)
          score.note("note", `it waited for ${waited} of ${largeCount * valueBytes} bytes`)
          expectTrue(waited < largeCount * valueBytes / 4, "the older answers came first")
        })
      }
    })
}
