/** Finds the source file and the function for an address in the code that V8 has generated. */
import { existsSync, readFileSync } from "node:fs"
import { SourceMap, type SourceMapPayload } from "node:module"
import { basename } from "node:path"
import { redisThread } from "./Counts.ts"

export type Source = readonly [file: string, name: string]

/** A function in a script. Lines and columns count from 0. */
interface Position {
  readonly name: string
  readonly line: number
  readonly column: number
}

/** V8 aligns code to a multiple of this. */
const slotBytes = 32

/** All our threads run text without a file name. Only that of Redis is minified, and so has longer lines than this. */
const longestLine = 160

const shortenPath = (path: string): string => {
  const inPackage = path.replace(/.*(node_modules|packages)\//, "")
  return inPackage.startsWith("/") ? basename(inPackage) : inPackage
}

const memoize = <A>(compute: (key: string) => A): (key: string) => A => {
  const known = new Map<string, A>()
  return (key) => (known.has(key) ? known : known.set(key, compute(key))).get(key)!
}

const readMap = memoize((file) => {
  if (!existsSync(file)) return undefined
  const payload = JSON.parse(readFileSync(file, "utf8")) as SourceMapPayload
  const readLines = memoize((source) => payload.sourcesContent[payload.sources.indexOf(source)]?.split("\n"))
  return { map: new SourceMap(payload), readLines }
})

const findInFile = (path: string, { line, name }: Position): Source => {
  const entry = readMap(`${path}.map`)?.map.findEntry(line, Infinity)
  if (entry === undefined) return [shortenPath(path), name]
  if (!("generatedLine" in entry) || entry.generatedLine !== line) return ["(added by the bundler)", name]
  // The bundler numbers equal names, and differently in each build.
  return [shortenPath(entry.originalSource), name.replace(/\$\d+/, "")]
}

const findInThread = (mapFile: string, { column, line, name }: Position): Source => {
  if (column <= longestLine) return ["(the threads for files)", name]
  const known = readMap(mapFile)
  if (known === undefined) return [redisThread, ""]
  const entry = known.map.findEntry(line, column)
  if (!("originalSource" in entry)) return ["(added by the bundler)", ""]
  const text = known.readLines(entry.originalSource)?.[entry.originalLine] ?? ""
  // The name is minified, so the first one on the original line stands for it.
  const original = /(?:\b(?:export|const|function|async|readonly|private|static|get) )*(#?\w+)/.exec(text)?.[1]
  return [`${redisThread} ${shortenPath(entry.originalSource)}`, name === "" ? "" : original ?? name]
}

/** `perfMap` is what `--perf-basic-prof` writes. `threadMapFile` is the source map of Redis' thread, if it exists. */
export const makeSourceFinder = (perfMap: string, threadMapFile: string): (address: number) => Source => {
  const labels = new Map<number, string>()
  for (const [, start, size, label] of perfMap.matchAll(/^(?:0x)?(\w+) (\w+) (.*)$/gm)) {
    const first = parseInt(start!, 16)
    const end = first + parseInt(size!, 16)
    for (let slot = Math.floor(first / slotBytes); slot * slotBytes < end; slot++) labels.set(slot, label!)
  }
  const describe = memoize((label): Source => {
    const [, name = "", script, line, column] = /^\w+:[~^+*']*(.*?) (\[worker eval\]|\S*):(\d+):(\d+)$/.exec(label) ??
      []
    if (script === undefined) return ["(WebAssembly and regular expressions)", ""]
    const position = { name, line: Number(line) - 1, column: Number(column) - 1 }
    if (script === "[worker eval]") return findInThread(threadMapFile, position)
    return findInFile(script.replace("file://", ""), position)
  })
  return (address) => {
    const label = labels.get(Math.floor(address / slotBytes))
    return label === undefined ? ["(the event loop)", ""] : describe(label)
  }
}
