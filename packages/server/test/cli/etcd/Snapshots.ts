/** Snapshots that a real etcd has made; `snapshots/make.sh` says how. */
import type { Entry } from "@distkv/core"
import { Effect } from "effect"
import { hash } from "node:crypto"
import * as fs from "node:fs"
import * as path from "node:path"
import { gunzipSync } from "node:zlib"
import { temporaryDirectory } from "../../process/TestNode.ts"

const readFile = (name: string): Buffer => fs.readFileSync(path.join(import.meta.dirname, "snapshots", name))

export const readSnapshot = (name: string): Buffer => gunzipSync(readFile(`${name}.db.gz`))

/** etcd's own list of the keys without a lease. */
export const recorded: { readonly revision: number; readonly entries: ReadonlyArray<string> } = JSON.parse(
  readFile("entries.json").toString()
)

/** An entry as it stands in that list. */
export const showEntry = ({ createRevision, key, modRevision, value, version }: Entry): string =>
  [key, hash("sha256", value).slice(0, 8), createRevision, modRevision, version].join(" ")

/** Writes a file into a new directory, and returns its path. */
export const saveFile = (content: Uint8Array | string) =>
  Effect.map(temporaryDirectory, (directory) => {
    const file = path.join(directory, "etcd.db")
    fs.writeFileSync(file, content)
    return file
  })
