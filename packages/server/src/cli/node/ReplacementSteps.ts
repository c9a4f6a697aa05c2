/** The commands that replace a node whose data cannot be trusted, in order and ready to copy. */
import { isToBeReplaced, StorageFailed } from "@distkv/core"
import { Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { noteLine, shellWord } from "../Output.ts"

/** The node's id in the identity file, if it can be read. */
const readNodeId = (dataDir: string): string => {
  try {
    const identity: unknown = JSON.parse(fs.readFileSync(path.join(dataDir, "identity.json"), "utf8"))
    if (typeof identity === "object" && identity !== null && "nodeId" in identity) return String(identity.nodeId)
  } catch {
    // The file itself may be damaged.
  }
  return "ID"
}

/** The commands. URL and HOST:PORT stand for the addresses of another member. */
export const replacementSteps = (dataDir: string, markFile: string | undefined): ReadonlyArray<string> => {
  const home = path.resolve(dataDir)
  const [place, kept] = [shellWord(home), shellWord(`${home}.damaged`)]
  const mark = markFile === undefined ? [] : [`  mv ${shellWord(path.resolve(markFile))} ${kept}/`]
  const start = markFile === undefined ? place : `${place} --mark-file ${shellWord(path.resolve(markFile))}`
  return [
    "No data is lost while most members are healthy. Replace this node with a new one, which gets a new id.",
    "URL is the HTTP address of another member, and HOST:PORT its SSH address:",
    `  distkv member remove ${shellWord(readNodeId(home))} --endpoint URL`,
    `  mv ${place} ${kept}`,
    ...mark,
    `  distkv init --data-dir ${place}`,
    `  distkv keys authorize ${kept}/authorized.keys --data-dir ${place}`,
    "For each other member, with its data directory as DIR:",
    `  distkv keys authorize ${place}/id_ed25519.pub --data-dir DIR`,
    "Then start the new node, with the same --raft and --http as before:",
    `  distkv start --data-dir ${start} --join HOST:PORT`,
    "If no majority is left: run distkv restore with a backup, or distkv recover on the most up-to-date member left."
  ]
}

/** Prints the commands if `error` requires a replacement. */
export const printReplacementSteps = (
  error: { readonly message: string },
  dataDir: string,
  markFile: string | undefined
): Effect.Effect<void> =>
  error instanceof StorageFailed && isToBeReplaced(error)
    ? Effect.forEach(replacementSteps(dataDir, markFile), noteLine, { discard: true })
    : Effect.void
