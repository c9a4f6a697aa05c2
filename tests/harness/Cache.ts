/** The folder into which programs are installed. Nothing outside it changes. */
import { createHash } from "node:crypto"
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs"
import { homedir } from "node:os"
import { delimiter, join } from "node:path"
import { Violation } from "./Waiting.ts"

export const cacheFolder: string = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "distkv-judges")

export const hasTool = (tool: string): boolean =>
  (process.env["PATH"] ?? "").split(delimiter).some((folder) => existsSync(join(folder, tool)))

/** Throws unless the program is on the `PATH`. */
export const needTool = (tool: string, remedy: string): void => {
  if (!hasTool(tool)) throw new Violation(`${tool} is missing: ${remedy}`)
}

export const putOnPath = (folder: string): void => {
  process.env["PATH"] = `${folder}${delimiter}${process.env["PATH"] ?? ""}`
}

/** Returns the folder with these contents. `fill` makes it, unless an earlier run has finished doing so. */
export const fillOnce = async (
  name: string,
  contents: ReadonlyArray<string>,
  fill: (folder: string) => Promise<unknown>
): Promise<string> => {
  const folder = join(
    cacheFolder,
    `${name}-${createHash("sha256").update(contents.join("\0")).digest("hex").slice(0, 8)}`
  )
  const mark = `${folder}.complete`
  if (existsSync(mark) && existsSync(folder)) return folder
  console.log(`installing ${name} into ${folder}`)
  for (const path of [mark, folder]) rmSync(path, { recursive: true, force: true })
  mkdirSync(cacheFolder, { recursive: true })
  await fill(folder)
  writeFileSync(mark, "")
  return folder
}
