/** Packs folders as images, in the format that `docker load` and `ctr images import` read. */
import { readOutput } from "@distkv/harness"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { writeFiles } from "./Files.ts"

export interface ImageSource {
  readonly tag: string
  /** Folders, from the lowest to the topmost. */
  readonly layers: ReadonlyArray<string>
  /** The settings of its containers, such as `Env` and `Entrypoint`. */
  readonly config: object
}

export const writeImageArchive = async (archive: string, images: ReadonlyArray<ImageSource>): Promise<void> => {
  const contents = `${archive}.contents`
  mkdirSync(contents)
  const packed = new Map<string, { readonly file: string; readonly hash: string }>()
  for (const folder of new Set(images.flatMap(({ layers }) => layers))) {
    const file = `${packed.size}.tar`
    await readOutput(["tar", "-C", folder, "--numeric-owner", "-cf", join(contents, file), "."])
    packed.set(folder, { file, hash: `sha256:${(await readOutput(["sha256sum", join(contents, file)])).slice(0, 64)}` })
  }
  const manifest = images.map(({ config, layers, tag }, i) => {
    const parts = layers.map((folder) => packed.get(folder)!)
    const rootfs = { type: "layers", diff_ids: parts.map(({ hash }) => hash) }
    writeFiles(contents, { [`${i}.json`]: JSON.stringify({ architecture: "amd64", os: "linux", config, rootfs }) })
    return { RepoTags: [tag], Config: `${i}.json`, Layers: parts.map(({ file }) => file) }
  })
  writeFiles(contents, { "manifest.json": JSON.stringify(manifest) })
  await readOutput(["tar", "-C", contents, "-cf", archive, "."])
  rmSync(contents, { recursive: true })
}
