/**
 * `caller.ts ENTRY KIND PLACE` calls the Promise API of an installed package. It sends the URL of its node, or null,
 * when it is ready, and then answers loads. The kind `serve` is a node for the kind `connect`.
 */
import type * as Promises from "@distkv/promises"
import { pathToFileURL } from "node:url"
import type { Level } from "../Contender.ts"
import { formatKey } from "../load/Callers.ts"
import { callWithPromises } from "../load/PromiseCallers.ts"

export type Kind = "open" | "connect" | "serve"

const [entry, kind, place] = process.argv.slice(2) as [string, Kind, string]
const { connect, open } = await import(pathToFileURL(entry).href) as typeof Promises
const kv = kind === "connect"
  ? await connect({ endpoints: [place] })
  : await open({ dataDir: place, http: kind === "serve" && { port: 0 } })

/** Writes the keys that reads look for. */
const fill = async ({ keys, prefix, valueBytes }: Level): Promise<void> => {
  const value = Buffer.alloc(valueBytes, 120)
  for (let from = 0; from < keys; from += 500) {
    const length = Math.min(500, keys - from)
    await Promise.all(Array.from({ length }, (_, i) => kv.set(formatKey(from + i, prefix), value)))
  }
}

let filled: Promise<void> | undefined
const answer = async (level: Level, ms: number): Promise<void> => {
  await (filled ??= fill(level))
  process.send!({ answer: "load", result: await callWithPromises(kv, level, ms) })
}

process.on("message", ({ level, ms }: { readonly level: Level; readonly ms: number }) => void answer(level, ms))
process.on("disconnect", () => process.exit(0))
process.send!({ url: kv.url })
