/** Other commits of this repository, installed with their own dependencies. */
import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { atExit } from "./Cleanup.ts"

/** The root of this checkout. */
export const repository: string = join(import.meta.dirname, "..", "..")

/** The commit of each release, oldest first. */
export const releases: ReadonlyMap<string, string> = new Map([
  ["0.1.0", "12486c8"],
  ["0.2.0", "6eca871b"],
  ["0.3.0", "efcc8405"],
  ["0.4.0", "fdad8aea"],
  ["0.5.0", "9d0267ae"],
  ["0.6.0", "b4728e34"],
  ["0.7.0", "83d209d1"],
  ["0.8.0", "36c6d921"],
  ["0.9.0", "7dd163cb"]
])

/** The path is the same in all releases. */
export const programIn = (root: string): string => join(root, "packages", "server", "bin", "distkv.mjs")

/** The hash for a released version, or for any name that git knows. Undefined if the history has no such commit. */
export const findCommit = (revision: string): string | undefined => {
  const args = [
    "rev-parse",
    "--verify",
    "--quiet",
    "--end-of-options",
    `${releases.get(revision) ?? revision}^{commit}`
  ]
  const { status, stdout } = spawnSync("git", args, { cwd: repository, encoding: "utf8" })
  return status === 0 ? stdout.trim() : undefined
}

/** The message for a revision that `findCommit` does not find. */
export const describeUnknownRevision = (revision: string): string =>
  `${revision} is not in the git history of this clone: name a commit or one of ${[...releases.keys()].join(", ")}` +
  " (a shallow clone needs `git fetch --unshallow`)"

export interface Checkout {
  readonly root: string
  /** Its `distkv.mjs`. */
  readonly program: string
  /** Deletes the checkout before this process exits. */
  readonly remove: () => void
}

/** Clones a version or commit into a temporary directory, and installs what its lockfile names. */
export const checkOut = (revision: string): Checkout => {
  const commit = findCommit(revision)
  if (commit === undefined) throw new Error(describeUnknownRevision(revision))
  const root = mkdtempSync(join(tmpdir(), "distkv-checkout-"))
  const remove = atExit(() => rmSync(root, { force: true, recursive: true, maxRetries: 10 }))
  execFileSync("git", ["clone", "--quiet", "--shared", "--no-checkout", repository, root])
  execFileSync("git", ["checkout", "--quiet", "--detach", commit], { cwd: root })
  execFileSync(process.execPath, [join(root, "scripts", "run.mjs"), "--install-only"], { stdio: ["ignore", 2, 2] })
  return { root, program: programIn(root), remove }
}
