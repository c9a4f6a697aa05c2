/**
 * Reads the settings of distkv from a service's `.env`. The service loads that file itself, but only after its node has
 * started. It is read as Node reads it. A setting that would be dropped, cut short or left unresolved is refused.
 */
import { InvalidRequest } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { decodeFile } from "@distkv/files/text"
import { Effect, Predicate, Record, Result } from "effect"
import { readFile, stat } from "node:fs/promises"
import { resolve } from "node:path"
import { parseEnv } from "node:util"
import { findPlaceholder } from "./Placeholders.ts"
import { rowsByVariable } from "./SettingTable.ts"

export interface DotEnv {
  /** Absolute. The file need not exist. */
  readonly path: string
  /** The file's `DISTKV_*` variables that the environment does not set. */
  readonly variables: Readonly<Record<string, string>>
  /** The line of each of those variables, counted from 1. */
  readonly lines: ReadonlyMap<string, number>
  /** The other variables that the environment does not set. They are the service's, so they may contain `${…}`. */
  readonly serviceVariables: Readonly<Record<string, string>>
  /** Set if the file exists and cannot be read, as when only the supervisor may read it. The caller logs it. */
  readonly warning: string | undefined
}

type Environment = Readonly<Record<string, string | undefined>>

/** A line that names a setting, even as `DISTKV_PEERS kv:12000` or `set DISTKV_PEERS=kv:12000`. */
const settingLine = /^\s*(?:\w+\s+)?(DISTKV_\w*)(?:\s*=(.*))?/

const expansionAdvice = "which distkv does not expand: write the value itself, or set the variable in the environment"

/**
 * Loaders disagree about `$NAME`, so it is refused. Passwords look like that too, so inside a secret it counts only at
 * the start of a word, or if such a variable exists.
 */
const findReference = (
  name: string,
  value: string,
  isLiteral: boolean,
  exists: (variable: string) => boolean
): string | undefined => {
  if (value.includes("${")) return `contains \${…}, ${expansionAdvice}`
  const row = rowsByVariable.get(name)
  const mayBeSecret = row === undefined || row.isSecret === true
  const placeholder = row && findPlaceholder(value, mayBeSecret)
  if (placeholder !== undefined) {
    return `looks like ${placeholder}, which distkv does not resolve: start distkv through the tool that does, as in ` +
      "dotenvx run -- distkv run … or op run -- distkv run …, or set the variable in the environment"
  }
  const refers = mayBeSecret
    ? /(?:^|[/:,@])\$(?:\(|[A-Z_][A-Z\d_]+\b)/.test(value) || (value.match(/(?<=\$)\w{2,}/g) ?? []).some(exists)
    : /\$[(A-Za-z_]/.test(value)
  if (isLiteral || !refers) return undefined
  return `refers to a variable or a command with $, ${expansionAdvice}. A $ in single quotes is taken as it is`
}

/** `written` is the file's text after the `=`. Node drops what follows a closing quote, and cuts `ab#cd` short. */
const findCut = (written: string): string | undefined => {
  if (/^[ \t]*['"`]/.test(written)) {
    const isWhole = /^[ \t]*(?:'[^']*'|"[^"]*"|`[^`]*`)[ \t]*(?:#|\n|$)/.test(written)
    return isWhole ? undefined : "has a quote that is not closed, or text after its closing quote"
  }
  return /^[^#\n]*(?<![\s#])#\S/.test(written)
    ? "has a # that may be part of its value or begin a comment: put the value in quotes"
    : undefined
}

const splitLines = (text: string): ReadonlyArray<string> => text.split(/\r\n?|\n/)

/** After `NAME=` and a blank, Node would take the next line for the value. */
const parse = (text: string): Readonly<Record<string, string>> =>
  parseEnv(splitLines(text).map((line) => line.trimEnd()).join("\n")) as Record<string, string>

/** Like `readDotEnv`, for the file's text. The line of a variable that the environment sets is not judged. */
export const parseDotEnv = (
  text: string,
  path: string,
  environment: Environment,
  isWanted: (name: string) => boolean = () => true
): Result.Result<DotEnv, InvalidRequest> => {
  const refuse = (line: number, flaw: string) =>
    Result.fail(new InvalidRequest({ message: `line ${line} of ${path}: ${flaw}` }))
  const found = parse(text)
  const exists = (name: string): boolean => Object.hasOwn(found, name) || Object.hasOwn(environment, name)
  const lines = splitLines(text)
  // The last line of a name counts.
  const settings = new Map(
    lines.flatMap((line, place) => {
      const [, name, written] = settingLine.exec(line) ?? []
      const isUsed = name !== undefined && environment[name] === undefined && isWanted(name)
      return isUsed ? [[name, { line: place + 1, written }] as const] : []
    })
  )
  for (const [name, { line, written }] of settings) {
    const value = found[name]
    // Without its `=`, the name may run on into a secret. No message quotes a value either.
    if (value === undefined || written === undefined) {
      return refuse(line, "a setting of distkv must have the form DISTKV_NAME=value, and follow no open quote")
    }
    const flaw = findReference(name, value, /^\s*'/.test(written), exists) ??
      findCut([written, ...lines.slice(line)].join("\n"))
    if (flaw !== undefined) return refuse(line, `${name} ${flaw}`)
  }
  return Result.succeed({
    path,
    variables: Record.filter(found, (_, name) => settings.has(name)),
    lines: new Map([...settings].map(([name, { line }]) => [name, line])),
    serviceVariables: Record.filter(found, (_, name) => environment[name] === undefined && !name.startsWith("DISTKV_")),
    warning: undefined
  })
}

const readText = async (path: string): Promise<string> => {
  try {
    const found = await stat(path)
    // Reading a pipe could wait forever, or take its text away from the service.
    if (found.isFIFO()) throw new Error("it is a pipe")
    // Python's virtual environments are often folders of this name.
    return found.isFile() ? decodeFile(await readFile(path)) : ""
  } catch (error) {
    if (Predicate.hasProperty(error, "code") && error.code === "ENOENT") return ""
    throw error
  }
}

/** All variables of such a file, unchecked. Empty if there is no file. */
export const readRawVariables = async (path: string): Promise<Readonly<Record<string, string>>> =>
  parse(await readText(path))

/**
 * Reads `.env` in a folder, and changes nothing. As with dotenv, the environment wins even with an empty value.
 * Fails for a line of distkv that cannot be used. The lines of other variables are the service's business.
 * `isWanted` narrows that to some of distkv's variables.
 */
export const readDotEnv = (
  folder: string = process.cwd(),
  environment: Environment = process.env,
  isWanted?: (name: string) => boolean
): Effect.Effect<DotEnv, InvalidRequest> => {
  const path = resolve(folder, ".env")
  return Effect.matchEffect(Effect.tryPromise({ try: () => readText(path), catch: describeThrown }), {
    onSuccess: (text) => Effect.fromResult(parseDotEnv(text, path, environment, isWanted)),
    onFailure: (reason) => {
      const warning = `${path} cannot be read (${reason}), so any DISTKV_* variables in it are not used`
      return Effect.succeed({ path, variables: {}, lines: new Map(), serviceVariables: {}, warning })
    }
  })
}

/** Adds the file's line to a message about a wrong setting, if the message names a variable that came from there. */
export const addLine = ({ lines, path }: DotEnv, message: string): string => {
  const line = message.match(/DISTKV_\w+/g)?.map((name) => lines.get(name)).find(Predicate.isNotUndefined)
  return line === undefined ? message : `line ${line} of ${path}: ${message}`
}
