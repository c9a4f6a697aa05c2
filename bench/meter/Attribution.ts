/** Adds up the lines that `native/counter.c` prints for a row, by source and by kind of machine code. */
import { computeCost, type Costs, type Counts, events, redisThread, type RowCounts } from "./Counts.ts"
import type { Source } from "./Sources.ts"

/** The first pattern that matches a symbol gives its kind. */
const kindPatterns: ReadonlyArray<readonly [string, RegExp]> = Object.entries({
  "JavaScript and WebAssembly": /^$/,
  "inline caches": /^Builtins_.*IC/,
  "interpreter": /^Builtins_(.*Handler|Interpreter.*)$/,
  "builtins": /^Builtins_/,
  "structured clone": /erializer|node::worker/,
  "JSON": /Json/,
  "garbage collector": /Scaveng|Sweep|Marking|GlobalHandles|Heap::|heap::|Space/,
  "cipher": /crypto|EVP_|evp_|ossl|OSSL|OPENSSL|CRYPTO|gcm|aes|ERR_/,
  "malloc": /alloc$|alloc_|free$|operator (new|delete)|unlink_chunk/,
  "LMDB": /^mdb_/,
  "Node and libuv": /^(\w+ )?node::|^uv_/,
  "V8's runtime": /v8::/
})

const describeSymbol = (symbol: string): string => {
  const name = symbol.replaceAll("(anonymous namespace)::", "").replace(/[(<].*/, "")
  return `${kindPatterns.find(([, pattern]) => pattern.test(name))?.[0] ?? "other"}\t${name}`
}

const add = (costs: Costs, key: string, cost: number): void => {
  costs[key] = (costs[key] ?? 0) + cost
}

export const attribute = (
  printed: string,
  calls: number,
  findSource: (address: number) => Source
): Omit<RowCounts, "polls"> => {
  const total: Counts = { instructions: 0, coldCode: 0, coldData: 0, syscalls: 0 }
  const sources: Costs = {}
  const symbols = new Map<string, number>()
  for (const [line] of printed.matchAll(/^(own|main|other)\t.*/gm)) {
    const [tally, address, ...cells] = line.split("\t")
    const read = (index: number): number => Number(cells[index]) / calls
    const counts: Counts = { instructions: read(0), coldCode: read(1), coldData: read(2), syscalls: read(3) }
    if (tally === "own") {
      symbols.set(cells[4]!, (symbols.get(cells[4]!) ?? 0) + computeCost(counts))
      continue
    }
    const [file, name] = findSource(Number(address))
    const thread = tally === "main" || file.startsWith(redisThread) ? "" : ", off the main thread"
    add(sources, `${file}${thread}\t${name}`, computeCost(counts))
    for (const event of events) total[event] += counts[event]
  }
  if (total.instructions === 0) throw new Error("valgrind has counted nothing for a row")
  const kinds: Costs = {}
  for (const [symbol, cost] of symbols) add(kinds, describeSymbol(symbol), cost)
  return { ...total, sources, kinds }
}
