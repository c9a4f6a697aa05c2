/**
 * A file of `recorded`. It is compressed with Brotli, and holds one line of JSON and then the bytes of all files,
 * without the zeros at their ends.
 */
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib"
import type { Contents } from "./Contents.ts"
import type { Writers } from "./Subjects.ts"

export interface Recording {
  readonly writers: Writers
  readonly contents: Contents
  /** By their paths: the folders `node` and `bucket`, and the file `backup`. */
  readonly files: ReadonlyMap<string, Buffer>
}

interface Head extends Omit<Recording, "files"> {
  readonly files: ReadonlyArray<{ readonly path: string; readonly size: number; readonly kept: number }>
}

const folder = join(import.meta.dirname, "recorded")

export const nameRecording = ({ log, state }: Writers): string => state === log ? state : `${state}-on-${log}`

export const listRecordings = (): ReadonlyArray<string> => readdirSync(folder).map((name) => name.replace(/\.br$/, ""))

/** Refuses to replace a recording, and returns the path of the new one. */
export const saveRecording = ({ contents, files, writers }: Recording): string => {
  const cut = Array.from(files, ([path, bytes]) => ({
    path,
    size: bytes.length,
    kept: bytes.findLastIndex((byte) => byte !== 0) + 1
  }))
  const head = Buffer.from(`${JSON.stringify({ writers, contents, files: cut } satisfies Head)}\n`)
  const whole = Buffer.concat([head, ...cut.map(({ kept, path }) => files.get(path)!.subarray(0, kept))])
  const target = join(folder, `${nameRecording(writers)}.br`)
  writeFileSync(target, brotliCompressSync(whole, { params: { [constants.BROTLI_PARAM_LGWIN]: 24 } }), { flag: "wx" })
  return target
}

/** Writes the files of a recording into a directory. */
export const unpackRecording = (name: string, directory: string): Omit<Recording, "files"> => {
  const whole = brotliDecompressSync(readFileSync(join(folder, `${name}.br`)))
  let at = whole.indexOf("\n") + 1
  const { contents, files, writers }: Head = JSON.parse(whole.toString("utf8", 0, at))
  for (const { kept, path, size } of files) {
    const target = join(directory, path)
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 })
    writeFileSync(target, whole.subarray(at, at += kept), { mode: 0o600 })
    truncateSync(target, size)
  }
  return { contents, writers }
}
