import type { Socket } from "node:net"
import { PassThrough } from "node:stream"
import { assert, it } from "vitest"
import { ConnectionLimit } from "../../src/redis/ConnectionLimit.ts"

const makeSocket = (): Socket => Object.assign(new PassThrough(), { destroySoon: () => {} }) as unknown as Socket

it.for(
  [[150, 50, 70, "ulimit -n"], [1024, 864, 896, "ulimit -n"], [Infinity, 10_000, 10_100, "add replicas"]] as const
)("%d descriptors serve %d clients, and further ones get an error", ([descriptors, clients, maxSockets, remedy]) => {
  const warnings: Array<string> = []
  const limit = new ConnectionLimit(descriptors, (message) => warnings.push(message))
  const sockets = Array.from({ length: clients + 2 }, makeSocket)
  assert.lengthOf(sockets.filter((socket) => limit.admit(socket)), clients)
  assert.strictEqual(String(sockets.at(-1)!.read()), "-ERR max number of clients reached\r\n")
  assert.deepStrictEqual([limit.maxSockets, warnings.length], [maxSockets, 1])
  assert.include(warnings[0], remedy)
  sockets[0]!.emit("close")
  assert.deepStrictEqual([limit.admit(makeSocket()), limit.admit(makeSocket())], [true, false])
})
