/** Stand-ins for Docker's base images. The guest has no network, so they already hold what a build would download. */
import { system } from "@distkv/harness"
import { chmodSync, cpSync, readFileSync, realpathSync, rmSync } from "node:fs"
import { join } from "node:path"
import { searchPath } from "../Image.ts"
import { version } from "../Run.ts"
import { copyTree, installWithNpm, writeFiles } from "./Files.ts"
import { writeImageArchive } from "./ImageArchive.ts"
import { makeImageSystem } from "./Systems.ts"

/** The layer already has the result of the global installation, so that only looks for its archive. */
const npmScript = `#!/bin/bash
[ "$1 $2" = "install --global" ] || exec node /usr/local/lib/node_modules/npm/bin/npm-cli.js "$@"
[ -f "\${!#}" ]`

const addNode = async (layer: string, debian: string, installed: string): Promise<void> => {
  const npm = join(realpathSync(system("sh", "-c", "command -v npm").trim()), "../..")
  await copyTree(installed, join(layer, "usr/local"))
  cpSync(npm, join(layer, "usr/local/lib/node_modules/npm"), {
    recursive: true,
    filter: (path) => !["docs", "man"].some((name) => path === join(npm, name))
  })
  const registry = system("npm", "config", "get", "registry")
  writeFiles(layer, {
    "usr/local/bin/npm": npmScript,
    // With --prefix, npm would not read /usr/local/etc/npmrc. The registry's address is only the key of the cache.
    "usr/local/lib/node_modules/npm/npmrc": `offline=true\naudit=false\nregistry=${registry}`,
    "etc/passwd": `${readFileSync(join(debian, "etc/passwd"), "utf8")}node:x:1000:1000::/home/node:/bin/bash`
  })
  system("install", "--directory", "--owner=1000", "--group=1000", join(layer, "home/node"))
}

/** Fills the caches that the Dockerfiles of the example services name. */
const addNpmCaches = async (layer: string, scratch: string, context: string): Promise<void> => {
  const promises = join(context, "packed", `distkv-promises-${version}.tgz`)
  await installWithNpm(join(scratch, "service"), "--cache", join(layer, "tmp/install/cache"), "express@5", promises)
  await copyTree(join(context, "run/shop"), join(scratch, "shop"))
  await installWithNpm(join(scratch, "shop"), "--cache", join(layer, "tmp/cache"))
  chmodSync(join(layer, "tmp"), 0o1777)
}

/** Writes the archive for `docker load`. The folder `installed` is a `/usr/local` with Node and distkv. */
export const makeBaseImages = async (archive: string, context: string, installed: string): Promise<void> => {
  const scratch = `${archive}.parts`
  const [debian, node] = [await makeImageSystem(), join(scratch, "node")]
  await addNode(node, debian, installed)
  await addNpmCaches(node, scratch, context)
  const config = { Env: [`PATH=${searchPath}`] }
  await writeImageArchive(archive, [
    { tag: "debian:12-slim", layers: [debian], config },
    { tag: `node:${Number.parseInt(process.versions.node, 10)}-slim`, layers: [debian, node], config }
  ])
  rmSync(scratch, { recursive: true })
}
