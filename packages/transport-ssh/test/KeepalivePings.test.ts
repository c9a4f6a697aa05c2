import { generateKeyPairSync } from "node:crypto"
import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"
import ssh2 from "ssh2"
import { assert, it, onTestFinished, vi } from "vitest"
import { replaceKeepalive } from "../src/accepting/KeepalivePings.ts"

it("an idle connection stays while it answers pings, and ends a minute after its last answer", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] })
  onTestFinished(() => void vi.useRealTimers())
  const key = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ type: "sec1", format: "pem" })
  const server = createServer().listen(0, "127.0.0.1")
  onTestFinished(() => void server.close())
  await once(server, "listening")
  const sock = connect((server.address() as AddressInfo).port, "127.0.0.1")
  onTestFinished(() => void sock.destroy())
  const [accepted] = await once(server, "connection") as [Socket]
  const failure = new Promise<Error>((resolve) =>
    new ssh2.Server({ hostKeys: [key] }, (connection) => {
      replaceKeepalive(connection, accepted)
      connection.on("authentication", (login) => login.accept()).on("error", resolve)
    }).injectSocket(accepted)
  )
  await once(new ssh2.Client().on("error", () => sock.destroy()).connect({ sock, username: "ann" }), "ready")
  assert.strictEqual(vi.getTimerCount(), 1)
  for (let pings = 0; pings < 5; pings++) {
    vi.advanceTimersByTime(15_000)
    await once(accepted, "data")
    vi.advanceTimersByTime(15_000)
  }
  vi.advanceTimersByTime(45_000)
  assert.isFalse(accepted.destroyed)
  vi.advanceTimersByTime(15_000)
  assert.include((await failure).message, "answered no ping")
})
