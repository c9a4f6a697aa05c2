/**
 * Supports `npm pack` and `npm publish` in a package's folder. `prepack` swaps in the published manifest, and gives
 * internal entry points their private names. `postpack` undoes both. `npm run pack` does not need this, since it packs
 * copies.
 *
 *   node ../../scripts/manifest.mjs publish|restore
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { endWithUsage } from "./arguments.mjs"
import { fromPrivate, manifestIn, publishedManifest, replaceImports, toPrivate } from "./published.mjs"

const directory = process.cwd()
const manifest = join(directory, "package.json")
/** The backup of the repository's manifest. It is in `dist`, which git ignores. */
const kept = join(directory, "dist", "package.json.kept")

const restore = () => {
  if (!existsSync(kept)) return
  replaceImports(join(directory, "dist"), fromPrivate)
  renameSync(kept, manifest)
}

const publish = () => {
  restore() // an earlier run may have been killed in between
  if (!existsSync(join(directory, "dist", "index.js"))) {
    console.error("there is nothing to pack: run `npm run build` first")
    process.exit(1)
  }
  const text = readFileSync(manifest, "utf8")
  const published = `${JSON.stringify(publishedManifest(manifestIn(directory)), null, 2)}\n`
  writeFileSync(kept, text)
  writeFileSync(manifest, published)
  replaceImports(join(directory, "dist"), toPrivate)
}

const [step, ...others] = process.argv.slice(2)
if (step === "publish" && others.length === 0) publish()
else if (step === "restore" && others.length === 0) restore()
else endWithUsage("node ../../scripts/manifest.mjs publish|restore, in the folder of a package", "publish or restore?")
