import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"
import { assert, it, onTestFinished } from "vitest"
import { makeWriter } from "../../src/connections/serveSocket.ts"
import { MiB } from "../../src/protocol/Limits.ts"

it("a write counts as done only when the system has taken all of it", async () => {
  const server = createServer().listen(0, "127.0.0.1")
  onTestFinished(() => void server.close())
  await once(server, "listening")
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1")
  const [socket] = await once(server, "connection") as [Socket]
  onTestFinished(() => [client, socket].forEach((one) => one.destroy()))
  const write = makeWriter(socket)
  const written: Array<number> = []
  const texts = ["+OK\r\n", "\xff".repeat(64 * MiB), "last"]
  assert.deepStrictEqual(texts.map((text, i) => write(text, () => written.push(i))), [true, false, false])
  socket.end()
  const [chunks] = await Promise.all([client.toArray(), once(socket, "finish")])
  assert.isTrue(Buffer.concat(chunks).toString("latin1") === texts.join(""))
  assert.deepStrictEqual(written, [1, 2])
})
