/** The programs of this checkout, and of another commit beside it. */
import { execFileSync } from "node:child_process"
import { cpSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { ownProgram } from "./Servers.ts"

const repository = join(import.meta.dirname, "..", "..")

export interface Programs {
  readonly server: string
  readonly service: URL
}

export const ownPrograms: Programs = { server: ownProgram, service: new URL("service.ts", import.meta.url) }

/**
 * A commit's checkout with everything installed; removed by the function that comes with it. Its services are ours, so
 * that both are asked the same, on its own packages.
 */
export const checkOut = (commit: string): { readonly programs: Programs; readonly remove: () => void } => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-before-"))
  const git = (...args: ReadonlyArray<string>) => execFileSync("git", args, { cwd: repository, stdio: "ignore" })
  const remove = () => {
    process.off("exit", remove)
    git("worktree", "remove", "--force", folder)
    rmSync(folder, { force: true, recursive: true })
  }
  git("worktree", "add", "--detach", "--force", folder, commit)
  process.once("exit", remove) // also when it is told to end
  try {
    execFileSync(process.execPath, [join(folder, "scripts", "run.mjs"), "--install-only"], { stdio: ["ignore", 2, 2] })
    for (const part of ["clusters", "load", "Contender.ts"]) {
      cpSync(join(repository, "bench", part), join(folder, "bench", part), { recursive: true })
    }
  } catch (error) {
    remove()
    throw error
  }
  const server = join(folder, "packages", "server", "bin", "distkv.mjs")
  return { programs: { server, service: pathToFileURL(join(folder, "bench", "clusters", "service.ts")) }, remove }
}
