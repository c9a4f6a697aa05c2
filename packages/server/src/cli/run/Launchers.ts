/**
 * Chooses the processes that get a signal. npm and shells start a service, and do not pass signals on to it. So the
 * signal goes to the programs below them, and no further: a pool's workers are for its master to stop.
 *
 *     process                                  gets the signal    its children get it
 *     a program                                yes                no
 *     npm, or a shell with one command         no                 yes; it ends with their status
 *     a shell with a script                    a stop signal      yes; the script must not go on to its next step
 *     a script that passes signals on itself   yes                no; many programs end at once at a second signal
 */
import { Result } from "effect"
import { readFileSync } from "node:fs"
import { basename, resolve } from "node:path"
import { statFile } from "../streams/SameFile.ts"
import type { Process } from "./ProcessTable.ts"

type Kind = "program" | "launcher" | "script"

const shell = /^-?(sh|ash|bash|dash|ksh|mksh|zsh)$/
const packageManager = /^(npm|npx|pnpm|pnpx|yarn|yarnpkg|corepack)(-cli|-[\d.]+)?(\.[cm]?js)?$/
const maxScriptBytes = 1024 * 1024

/** A script may have changed its directory, so the descriptors in which bash and dash keep it come first. */
const readScript = (pid: number, words: ReadonlyArray<string>): string => {
  const named = words.slice(1).filter((word) => !/^[-+]/.test(word)).slice(0, 2).map((word) => resolve(word))
  const file = [`/proc/${pid}/fd/255`, `/proc/${pid}/fd/10`, ...named].find((path) => {
    const found = statFile(path)
    return found?.isFile() === true && found.size <= maxScriptBytes
  })
  // The script of another user may be unreadable. It then counts as one without a trap.
  return file === undefined ? "" : Result.getOrElse(Result.try(() => readFileSync(file, "utf8")), () => "")
}

/** True for `trap 'kill $pid' TERM; service & wait`. A shell runs a trap at once only while it is in `wait`. */
const passesSignalsOn = (script: string): boolean => {
  const code = script.replace(/^\s*#.*$/gm, "")
  return [/\btrap\b/, /\bp?kill\b/, /(?<![\w./-])wait(?![\w./-])/].every((word) => word.test(code))
}

const classifyShell = (pid: number, words: ReadonlyArray<string>): Kind => {
  const at = words.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word))
  const isInline = at > 0 && words.slice(1, at).every((word) => word.startsWith("-") || word === "pipefail")
  const script = isInline ? words.slice(at + 1).join(" ") : readScript(pid, words)
  if (passesSignalsOn(script)) return "program"
  return isInline && !/[;&|\n`(]/.test(script.replace(/[<>]&/g, "")) ? "launcher" : "script"
}

const classify = ({ pid, readWords }: Process): Kind => {
  const words = readWords()
  const [first = "", second = ""] = words
  // npm replaces its command line by a title, such as "npm start".
  const name = basename(/^npm\b/.exec(first)?.[0] ?? first)
  if (shell.test(name)) return classifyShell(pid, words)
  const isRunByNode = /^node(js)?$/.test(name) && (/^--run\b/.test(second) || packageManager.test(basename(second)))
  return packageManager.test(name) || isRunByNode ? "launcher" : "program"
}

/** Scripts come before their children, so that none starts its next step when a child ends. */
export const chooseReceivers = (
  roots: ReadonlyArray<Process>,
  members: ReadonlyArray<Process>,
  isStop: boolean
): ReadonlyArray<Process> =>
  roots.flatMap((root) => {
    const children = members.filter(({ parent }) => parent === root.pid)
    const kind = children.length === 0 ? "program" : classify(root)
    if (kind === "program") return [root]
    return [...kind === "script" && isStop ? [root] : [], ...chooseReceivers(children, members, isStop)]
  })
