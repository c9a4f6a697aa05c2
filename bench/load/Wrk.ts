/** HTTP load from `wrk`, which needs less processor time per request than any generator in JavaScript. */
import { readOutput } from "@distkv/harness"
import { fileURLToPath } from "node:url"
import { type Level, type LoadResult, roundClients } from "../Contender.ts"

/** The Debian package. */
export const packages = ["wrk"]

const script = fileURLToPath(new URL("wrk.lua", import.meta.url))

/** Loads these addresses (`host:port`) with one thread each. A single client calls only the first. */
export const wrk = async (
  addresses: ReadonlyArray<string>,
  level: Level,
  ms: number
): Promise<LoadResult> => {
  const at = level.clients >= addresses.length ? addresses : addresses.slice(0, 1)
  const connections = String(roundClients(level.clients, at.length))
  const env = {
    ...process.env,
    BENCH_ADDRESSES: at.join(","),
    BENCH_CONNECTIONS: connections,
    BENCH_KEYS: String(level.keys),
    BENCH_PREFIX: level.prefix,
    BENCH_VALUE_BYTES: String(level.valueBytes),
    BENCH_READS: String(level.reads),
    BENCH_QUERY: level.consistency === "linearizable" ? "" : `?consistency=${level.consistency}`
  }
  const size = [`-t${at.length}`, `-c${connections}`, `-d${Math.ceil(ms / 1000)}s`]
  const args = [...size, "--timeout", "10s", "-s", script, `http://${at[0] ?? ""}`]
  const printed = await readOutput(["wrk", ...args], { env })
  const line = printed.split("\n").find((text) => text.startsWith("RESULT "))
  if (line === undefined) throw new Error(`wrk printed no result:\n${printed}`)
  const result = JSON.parse(line.slice("RESULT ".length)) as LoadResult
  const firstError = /^ERROR (.*)/m.exec(printed)?.[1]
  return firstError === undefined ? result : { ...result, firstError }
}
