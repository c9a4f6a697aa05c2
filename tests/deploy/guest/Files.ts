/** Puts files into the folders that become the guest's disk and images. */
import { readOutput } from "@distkv/harness"
import { mkdirSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

/** Writes texts to their paths below `root`. Scripts become executable. */
export const writeFiles = (root: string, files: Readonly<Record<string, string>>): void => {
  for (const [name, text] of Object.entries(files)) {
    const path = join(root, name)
    mkdirSync(dirname(path), { recursive: true })
    // An existing file may be a link that leads out of `root`.
    rmSync(path, { force: true })
    writeFileSync(path, `${text}\n`, { mode: text.startsWith("#!") ? 0o755 : 0o644 })
  }
}

/** Copies a file, or merges a folder into `target`, with owners and links as they are. */
export const copyTree = async (source: string, target: string): Promise<void> => {
  mkdirSync(dirname(target), { recursive: true })
  await readOutput(["cp", "--archive", "--no-target-directory", source, target])
}

export const installWithNpm = (prefix: string, ...args: ReadonlyArray<string>): Promise<string> =>
  readOutput(["npm", "install", "--no-fund", "--no-audit", "--ignore-scripts", "--prefix", prefix, ...args])

/** Does the manual's `npm install --global` on this machine, because it is very slow in the guest. */
export const installProgram = (prefix: string, archive: string): Promise<string> =>
  installWithNpm(prefix, "--global", "--legacy-peer-deps", archive)
