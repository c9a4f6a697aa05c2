/** Creates the first node of a new cluster from a snapshot of etcd. */
import { Effect } from "effect"
import { isUtf8 } from "node:buffer"
import { noteLine, printJson, printLine } from "../../Output.ts"
import { checkWithoutData, prepareCleanup } from "../directories.ts"
import { createFirstNode, noteStartSteps, type RestoreFlags } from "../restore.ts"
import { openEtcdSnapshot } from "./EtcdSnapshot.ts"

/** Longer keys are shown by their beginning. */
const shownBytes = 2048

/** A key in quotes. If it is not UTF-8, its bytes outside ASCII are escaped as `\xff`. */
const quoteKey = (key: Buffer): string => {
  const shown = key.subarray(0, shownBytes)
  const escape = (byte: string) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`
  const quoted = isUtf8(key)
    ? JSON.stringify(shown.toString())
    : `"${shown.toString("latin1").replaceAll(/[^ !#-[\]-~]/gu, escape)}"`
  return key.length > shownBytes ? `${quoted}…` : quoted
}

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`

export const restoreFromEtcd = (flags: RestoreFlags & { readonly skipHashCheck: boolean }) =>
  Effect.scoped(Effect.gen(function*() {
    const { dataDir, file, json, skipHashCheck } = flags
    yield* checkWithoutData(dataDir)
    const refuse = (key: Buffer, reason: string) =>
      json
        ? printJson({ refusedKeyBase64: key.toString("base64"), reason })
        : noteLine(`${quoteKey(key)}: ${reason}`)
    const snapshot = yield* openEtcdSnapshot(file, { skipHashCheck, refuse })
    const cleanUp = yield* prepareCleanup(dataDir)
    const { clusterId, header: { keys, newRevision }, nodeId } = yield* createFirstNode(flags, snapshot.next, cleanUp)
    const { hasBothPages, leased, revision, roles, users } = snapshot
    if (json) {
      const leftOut = { leasedKeys: leased, users, roles }
      const revisions = { revision: String(newRevision), etcdRevision: String(revision) }
      return yield* printJson({ dataDir, nodeId, clusterId, keys, ...revisions, leftOut, mayLackWrites: !hasBothPages })
    }
    yield* printLine(
      `restored ${count(keys, "key")} of etcd's revision ${revision} as cluster ${clusterId}, revision ${newRevision}`
    )
    yield* printLine(`left out: ${count(leased, "key")} with a lease, ${count(users, "user")}, ${count(roles, "role")}`)
    if (users > 0) yield* noteLine("Tokens replace etcd's users and roles: make them with distkv token create.")
    if (skipHashCheck) {
      const lost = hasBothPages ? "" : " One of its two headers is damaged, so etcd's last writes may be missing."
      yield* noteLine(`The file was not checked against a SHA-256.${lost}`)
    }
    yield* noteStartSteps(flags, " --etcd")
  }))
