/** Turns the words of a command into the arguments of `spawn`. */
import { Effect } from "effect"
import { delimiter, extname, resolve } from "node:path"
import { findMissing, spawnFailure } from "../child/Executable.ts"
import { withHangupIgnored } from "../child/Inheritance.ts"
import type { CommandFailed } from "../ExitStatus.ts"
import { statFile } from "../streams/SameFile.ts"

export interface Invocation {
  /** The command's name, as the user has given it. */
  readonly name: string
  readonly file: string
  readonly args: ReadonlyArray<string>
  readonly windowsVerbatimArguments: boolean
}

/** Searches as `cmd.exe` does. Node itself finds no `npm.cmd` for `npm`. */
const findOnWindows = (name: string): string | undefined => {
  const { PATH = "", PATHEXT = ".COM;.EXE;.BAT;.CMD" } = process.env
  const endings = [...extname(name) === "" ? [] : [""], ...PATHEXT.split(";")]
  const folders = /[\\/:]/.test(name) ? ["."] : [".", ...PATH.replaceAll('"', "").split(delimiter)]
  return folders.flatMap((folder) => endings.map((ending) => resolve(folder, name + ending)))
    .find((path) => statFile(path)?.isFile())
}

/**
 * Quotes a word for a batch file. `cmd.exe` takes two quotes for one, and so stays inside the quotes, where only `%` is
 * special. That one is put outside of them, and escaped.
 */
const quoteForBatch = (word: string): string =>
  /^[\w./:@+\\-]+$/.test(word)
    ? word
    : word.split("%").map((part) => `"${part.replace(/(\\*)("|$)/g, "$1$1$2$2")}"`).join("^%")

const invokeOnWindows = (name: string, args: ReadonlyArray<string>): Invocation | undefined => {
  const file = findOnWindows(name)
  if (file === undefined) return undefined
  if (!/\.(bat|cmd)$/i.test(file)) return { name, file, args, windowsVerbatimArguments: false }
  const line = `"${[file, ...args].map(quoteForBatch).join(" ")}"`
  const cmd = process.env["ComSpec"] ?? "cmd.exe"
  return { name, file: cmd, args: ["/d", "/s", "/c", line], windowsVerbatimArguments: true }
}

const invokeOnUnix = (words: ReadonlyArray<string>, ignoresHangup: boolean): Invocation | undefined => {
  const [name = ""] = words
  // Without PATH, the system searches folders of its own.
  if (process.env["PATH"] !== undefined && findMissing(name) !== undefined) return undefined
  const [file = "", ...args] = ignoresHangup ? withHangupIgnored(words) : words
  return { name, file, args, windowsVerbatimArguments: false }
}

/** Fails if the command does not exist. That is known before a node is started, which may have to wait for others. */
export const planInvocation = (
  words: ReadonlyArray<string>,
  ignoresHangup: boolean
): Effect.Effect<Invocation, CommandFailed> =>
  Effect.suspend(() => {
    const [name = "", ...args] = words
    const found = process.platform === "win32" ? invokeOnWindows(name, args) : invokeOnUnix(words, ignoresHangup)
    return found === undefined ? Effect.fail(spawnFailure(name, { code: "ENOENT" })) : Effect.succeed(found)
  })
