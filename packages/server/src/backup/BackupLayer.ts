/** Gives a node its continuous backup. Only a node with the option loads this. */
import type { StartError } from "@distkv/core"
import { MakeBackup } from "@distkv/core/internal"
import { Effect, Layer } from "effect"
import type { BucketOptions } from "../bucket/BucketOptions.ts"
import { openBucket } from "../bucket/openBucket.ts"
import { makeNoteFile } from "./NoteFile.ts"
import { openScratch } from "./Scratch.ts"

export const backupLayer = (
  backup: string | BucketOptions,
  dataDir: string,
  name: string | null
): Layer.Layer<never, StartError> =>
  Layer.effect(
    MakeBackup,
    Effect.gen(function*() {
      const bucket = yield* openBucket(typeof backup === "string" ? { url: backup } : backup)
      const { backupTo } = yield* Effect.promise(() => import("@distkv/backup/internal"))
      return backupTo({ bucket, name, scratch: openScratch(dataDir), noteFile: makeNoteFile(dataDir) })
    })
  )
