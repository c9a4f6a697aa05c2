/** Clients of a store's Redis port, which are closed when the test ends. */
import { Redis, type RedisOptions } from "ioredis"
import { readFileSync } from "node:fs"
import { connect, type Socket } from "node:net"
import { text } from "node:stream/consumers"
import { assert, onTestFinished } from "vitest"
import type { DistKv } from "../../src/index.ts"

/** It does not connect again, so a lost connection fails the test's next command. */
export const connectClient = (
  { redisUrl }: Pick<DistKv, "redisUrl">,
  options: Pick<RedisOptions, "password" | "tls"> = {}
): Redis => {
  const client = new Redis(redisUrl!, { retryStrategy: () => null, ...options }).on("error", () => {})
  onTestFinished(() => client.disconnect())
  return client
}

/** Manages the tokens of a store with `http`, as its operator. */
export const administer = ({ url }: DistKv, dataDir: string) => {
  const authorization = `Bearer ${readFileSync(`${dataDir}/operator.token`, "utf8").trim()}`
  const headers = { "content-type": "application/json", authorization }
  return {
    create: async (rights: object): Promise<string> => {
      const response = await fetch(`${url}/v1/tokens`, { method: "POST", headers, body: JSON.stringify(rights) })
      return (await response.json() as { readonly token: string }).token
    },
    revoke: async (name: string) =>
      assert.isTrue((await fetch(`${url}/v1/tokens/${name}`, { method: "DELETE", headers })).ok)
  }
}

/** The store as a program sees it that knows only its address. */
export const withoutPassword = ({ redisUrl }: DistKv): { readonly redisUrl: string } => ({
  redisUrl: redisUrl!.replace(/default:\w+@/, "")
})

export const connectSocket = ({ redisUrl }: Pick<DistKv, "redisUrl">): Socket => {
  const socket = connect(Number(new URL(redisUrl!).port), "127.0.0.1").on("error", () => {})
  onTestFinished(() => void socket.destroy())
  return socket
}

/** Sends these lines and ends the input. Returns the lines of the answer. */
export const exchange = async (kv: Pick<DistKv, "redisUrl">, ...lines: ReadonlyArray<string>): Promise<Array<string>> =>
  (await text(connectSocket(kv).end(lines.map((line) => `${line}\r\n`).join("")))).split("\r\n").slice(0, -1)
