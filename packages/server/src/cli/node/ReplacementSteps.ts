/** The commands that replace a node whose data cannot be trusted, in order and ready to copy. */
import { isToBeReplaced, StorageFailed } from "@distkv/core"
import { Effect, Result } from "effect"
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

/**
 * The real path of a directory that must stay in its place; else undefined. A mount point cannot be moved. Moving a
 * link, as under systemd's `DynamicUser`, leaves the data behind, and the link is made again at the next start.
 */
const findFixedPath = (home: string): string | undefined =>
  Result.getOrUndefined(
    Result.try(() =>
      fs.lstatSync(home).isSymbolicLink() || fs.statSync(home).dev !== fs.statSync(path.dirname(home)).dev
        ? fs.realpathSync(home)
        : undefined
    )
  )

/** How the node's cluster was made. A directory does not show it, and neither does `--join` with a secret. */
export type ClusterKind = "replicas" | "byHand" | "unknown"

/** The steps. URL and HOST:PORT stand for the addresses of another member. */
export const replacementSteps = (
  dataDir: string,
  markFile: string | undefined,
  kind: ClusterKind = "unknown"
): ReadonlyArray<string> => {
  const home = path.resolve(dataDir)
  const fixed = findFixedPath(home)
  const [place, kept] = [shellWord(home), shellWord(`${fixed ?? home}.damaged`)]
  const mark = markFile === undefined ? undefined : shellWord(path.resolve(markFile))
  const moves = [
    fixed === undefined ? `  mv ${place} ${kept}` : `  mkdir -m 700 ${kept} && mv ${shellWord(fixed)}/* ${kept}/`,
    ...(mark === undefined ? [] : [`  mv ${mark} ${kept}/`])
  ]
  const forReplicas = [
    "In a cluster of replicas (--peers), give it an empty volume, or move its data away:",
    ...moves,
    "Then start it as before, without --node-id. The cluster replaces the old member by itself."
  ]
  const byHand = [
    "In a cluster made by hand, with URL as the HTTP address of another member, and HOST:PORT as its SSH address:",
    `  distkv member remove ${shellWord(readNodeId(home))} --endpoint URL`,
    ...moves,
    `  distkv init --data-dir ${place}`,
    `  distkv keys authorize ${kept}/authorized.keys --data-dir ${place}`,
    "For each other member, with its data directory as DIR:",
    `  distkv keys authorize ${place}/id_ed25519.pub --data-dir DIR`,
    "Then start the new node, with the same --raft and --http as before:",
    `  distkv start --data-dir ${place}${mark === undefined ? "" : ` --mark-file ${mark}`} --join HOST:PORT`
  ]
  return [
    "No data is lost while most voters are healthy. Replace this node with a new one, which gets a new id.",
    ...(kind === "byHand" ? [] : forReplicas),
    ...(kind === "replicas" ? [] : byHand),
    "If no majority is left: run distkv restore with a backup, or distkv recover on the most up-to-date member left."
  ]
}

/** Prints the steps if `error` requires a replacement. */
export const printReplacementSteps = (
  error: { readonly message: string },
  dataDir: string,
  markFile: string | undefined,
  kind: ClusterKind
): Effect.Effect<void> =>
  error instanceof StorageFailed && isToBeReplaced(error)
    ? Effect.forEach(replacementSteps(dataDir, markFile, kind), noteLine, { discard: true })
    : Effect.void
