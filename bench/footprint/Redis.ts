/** A Redis server on loopback that keeps nothing on disk, unless its flags say so. */
import { drawPort, end, isAlive, pidOf, spawnChild, until, Violation } from "@distkv/harness"
import { spawnSync } from "node:child_process"
import { defaultLimitMs } from "../clusters/Limits.ts"

export const packages: ReadonlyArray<string> = ["redis-server"]

export interface Redis {
  readonly port: number
  readonly pid: number
  readonly stop: () => Promise<void>
}

export const hasRedis = (): boolean => spawnSync("redis-server", ["--version"]).error === undefined

export const readRedisVersion = (): string =>
  /v=(\S+)/.exec(String(spawnSync("redis-server", ["--version"]).stdout))?.[1] ?? "(missing)"

export const startRedis = async (folder: string, flags: ReadonlyArray<string> = []): Promise<Redis> => {
  const port = await drawPort()
  const server = spawnChild(["redis-server", "--bind", "127.0.0.1", "--port", String(port), "--save", "", ...flags], {
    cwd: folder,
    stdio: ["ignore", "pipe", "inherit"]
  })
  let log = ""
  server.stdout?.setEncoding("utf8").on("data", (text: string) => log = (log + text).slice(-2000))
  await until("Redis accepts connections", defaultLimitMs, () => {
    if (!isAlive(server)) throw new Violation(`Redis has ended: ${log}`)
    return log.includes("Ready to accept connections") || undefined
  }, 50)
  return { port, pid: pidOf(server), stop: () => end(server) }
}
