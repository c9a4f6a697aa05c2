/** Gives a node its continuous backup. Only a node with the option loads this. */
import type { StartError } from "@distkv/core"
import { MakeBackup } from "@distkv/core/internal"
import { Effect, Layer } from "effect"
import type { BucketOptions } from "../bucket/BucketOptions.ts"
import { openBucket } from "../bucket/openBucket.ts"
import { makeNoteFile } from "./NoteFile.ts"
import { openScratch } from "./Scratch.ts"

/** Checks the bucket's options. The result takes the node's directory and the name of its cluster. */
export const openBackup = Effect.fnUntraced(function*(
  backup: string | BucketOptions
): Effect.fn.Return<(dataDir: string, name: string | null) => MakeBackup, StartError> {
  const bucket = yield* openBucket(typeof backup === "string" ? { url: backup } : backup)
  const { backupTo } = yield* Effect.promise(() => import("@distkv/backup/internal"))
  return (dataDir, name) => backupTo({ bucket, name, scratch: openScratch(dataDir), noteFile: makeNoteFile(dataDir) })
})

export const backupLayer = (
  backup: string | BucketOptions,
  dataDir: string,
  name: string | null
): Layer.Layer<never, StartError> =>
  Layer.effect(MakeBackup, Effect.map(openBackup(backup), (backupFor) => backupFor(dataDir, name)))
