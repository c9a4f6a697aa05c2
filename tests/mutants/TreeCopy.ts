/** A copy of the working tree, in which tests run with and without mutants. */
import { atExit } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"

/** The new text of each changed file, by its path. */
export type Changes = ReadonlyMap<string, string>

export class TreeCopy {
  readonly root: string = mkdtempSync(join(tmpdir(), "distkv-mutant-"))
  /** Deletes the copy before this process exits. */
  readonly remove: () => void = atExit(() => rmSync(this.root, { recursive: true, force: true, maxRetries: 10 }))

  constructor(source: string) {
    const args = ["ls-files", "--cached", "--others", "--exclude-standard", "--exclude=node_modules", "-z"]
    const files = execFileSync("git", args, { cwd: source, encoding: "utf8" }).split("\0").slice(0, -1)
    // The links between packages are relative, so the copied packages use each other.
    const links = files.filter((path) => path.endsWith("/package.json")).map((path) => `${dirname(path)}/node_modules`)
    for (const path of [...files, ...links].filter((one) => existsSync(join(source, one)))) {
      cpSync(join(source, path), join(this.root, path), { recursive: true, verbatimSymlinks: true })
    }
    symlinkSync(join(source, "node_modules"), join(this.root, "node_modules"))
  }

  readonly read = (path: string): string => readFileSync(join(this.root, path), "utf8")

  /** Runs `use` on the changed copy. Then it undoes the changes, and deletes what was built or reported from them. */
  async withChanges<A>(changes: Changes, use: () => Promise<A>): Promise<A> {
    const originals = Array.from(changes.keys(), (path) => [path, this.read(path)] as const)
    try {
      for (const [path, text] of changes) writeFileSync(join(this.root, path), text)
      return await use()
    } finally {
      for (const [path, text] of originals) writeFileSync(join(this.root, path), text)
      for (const path of globSync(["report.*", "{.,tests,packages/*}/dist"], { cwd: this.root })) {
        rmSync(join(this.root, path), { recursive: true, force: true })
      }
    }
  }
}
