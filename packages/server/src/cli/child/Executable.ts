/** Explains why a command cannot be run. The system reports a missing interpreter as if the script were missing. */
import { Result } from "effect"
import { closeSync, existsSync, openSync, readSync } from "node:fs"
import { delimiter, join } from "node:path"
import { CommandFailed, ExitStatus } from "../ExitStatus.ts"
import { statFile } from "../streams/SameFile.ts"

/** Linux reads no more of the `#!` line. */
const maxLineBytes = 256

const findFile = (name: string): string | undefined =>
  (name.includes("/") ? [name] : (process.env["PATH"] ?? "").split(delimiter).map((folder) => join(folder, name)))
    .find((path) => statFile(path)?.isFile())

const readInterpreter = (path: string): string | undefined =>
  Result.getOrUndefined(Result.try(() => {
    const [descriptor, head] = [openSync(path, "r"), Buffer.alloc(maxLineBytes)]
    try {
      return /^#![ \t]*([^ \t\n]+)/.exec(head.toString("utf8", 0, readSync(descriptor, head)))?.[1]
    } finally {
      closeSync(descriptor)
    }
  }))

/** The reason if the file of the command, or its interpreter, does not exist. */
export const findMissing = (name: string): string | undefined => {
  const path = findFile(name)
  if (path === undefined) return "not found"
  const interpreter = readInterpreter(path)
  if (interpreter === undefined || existsSync(interpreter)) return undefined
  return interpreter.endsWith("\r")
    ? "its first line ends with CRLF; convert the script to Unix line endings, for example with dos2unix"
    : `its interpreter ${JSON.stringify(interpreter)} was not found`
}

/** The failure for an error of `spawn`, with the status that a shell would report. */
export const spawnFailure = (name: string, error: unknown): CommandFailed => {
  const { code } = error as NodeJS.ErrnoException
  const reason = code === "ENOENT"
    ? findMissing(name) ?? "it needs a loader that was not found; it may be built for another system"
    : `not executable (${code})`
  return new CommandFailed({
    message: `cannot run ${JSON.stringify(name)}: ${reason}`,
    status: code === "ENOENT" ? ExitStatus.commandNotFound : ExitStatus.commandNotExecutable
  })
}
