/** What a caller reads if an endpoint is not that of a node. */
import { assert, it } from "@effect/vitest"
import { once } from "node:events"
import { get } from "node:http"
import { type AddressInfo, createServer } from "node:net"
import { describeCause } from "../src/connections/Losses.ts"

const failAt = async (port: number): Promise<string> =>
  describeCause((await once(get({ host: "127.0.0.1", port, agent: false }), "error"))[0])

it("a port that speaks SSH, and a closed one, are explained in words", async () => {
  const server = createServer((socket) => void socket.on("error", () => socket.destroy()).resume().end("SSH-2.0-x\r\n"))
  await once(server.listen(0, "127.0.0.1"), "listening")
  const { port } = server.address() as AddressInfo
  assert.match(await failAt(port), /^the answer is not HTTP: give the node's HTTP port .*\(HPE_/)
  await once(server.close(), "close")
  assert.match(await failAt(port), /^nothing listens there: start a node.*\(ECONNREFUSED\)$/)
})
