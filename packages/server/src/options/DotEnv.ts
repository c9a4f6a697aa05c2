/**
 * Reads the settings of distkv from a service's `.env`. The service loads that file itself, but only after its node has
 * started. Node's `parseEnv` does not fit: it tells no line numbers, and drops or joins the lines around a flaw.
 */
import { InvalidRequest } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { Effect, Predicate, Result } from "effect"
import { readFile, stat } from "node:fs/promises"
import { resolve } from "node:path"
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

interface Assignment {
  readonly line: number
  readonly value: string
  /** Why the value cannot be used as a setting. It never quotes the value, which may be a secret. */
  readonly flaw: string | undefined
  /** True in single quotes. */
  readonly isLiteral?: boolean
}

const quoted = (mark: string): string => String.raw`${mark}(?:\\${mark}|[^${mark}])*${mark}`
const comment = String.raw`[ \t]*(?:#[^\n]*)?(?=\n|$)`
const head = String.raw`[ \t]*(?:export[ \t]+)?([\w.-]+)(?:[ \t]*=|:(?=[ \t]))`
/** One assignment, whose value in quotes may span lines, or else one line of anything. */
const statement = new RegExp(
  String.raw`(?:${head}(?:[ \t]*(${["'", '"', "`"].map(quoted).join("|")})${comment}|([^\n]*))|[^\n]*)(?:\n|$)`,
  "g"
)
/** A line that is no assignment, but names a setting: `DISTKV_PEERS kv:12000` or `set DISTKV_PEERS=kv:12000`. */
const attempt = /^\s*(?:\w+\s+)?(DISTKV_\w*)/

const expansionAdvice = "which distkv does not expand: write the value itself, or set the variable in the environment"

/**
 * Loaders disagree about `$NAME`, so it is refused. Passwords look like that too, so inside a secret it counts only at
 * the start of a word, or if such a variable exists.
 */
const findReference = (
  name: string,
  { isLiteral, value }: Assignment,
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

const readQuoted = (text: string): Omit<Assignment, "line"> => {
  const inner = text.slice(1, -1)
  const value = text.startsWith('"') ? inner.replaceAll("\\n", "\n").replaceAll("\\r", "\r") : inner
  return { value, flaw: undefined, isLiteral: text.startsWith("'") }
}

const readBare = (text: string): Omit<Assignment, "line"> => {
  const value = text.split("#", 1)[0]!.trim()
  if (/^['"`]/.test(value)) return { value, flaw: "has a quote that is not closed, or text after its closing quote" }
  // Dotenv would cut `ab#cd` short, while shells and Compose keep it whole.
  const isAmbiguous = /^[^#]*(?<![\s#])#\S/.test(text)
  const ambiguity = "has a # that may be part of its value or begin a comment: put the value in quotes"
  return { value, flaw: isAmbiguous ? ambiguity : undefined }
}

/** The last assignment of a name counts. A malformed line that names a setting is under `malformed`. */
const readAssignments = (text: string): { found: Map<string, Assignment>; malformed: Map<string, number> } => {
  const found = new Map<string, Assignment>()
  const malformed = new Map<string, number>()
  let line = 1
  for (const [whole, name, inQuotes, bare = ""] of text.replace(/\r\n?/g, "\n").matchAll(statement)) {
    if (name !== undefined) found.set(name, { line, ...inQuotes === undefined ? readBare(bare) : readQuoted(inQuotes) })
    const meant = name === undefined ? attempt.exec(whole)?.[1] : undefined
    if (meant !== undefined) malformed.set(meant, line)
    line += whole.split("\n").length - 1
  }
  return { found, malformed }
}

/** Like `readDotEnv`, for the file's text. The line of a variable that the environment sets is not judged. */
export const parseDotEnv = (
  text: string,
  path: string,
  environment: Environment,
  isWanted: (name: string) => boolean = () => true
): Result.Result<DotEnv, InvalidRequest> => {
  const refuse = (line: number, flaw: string) =>
    Result.fail(new InvalidRequest({ message: `line ${line} of ${path}: ${flaw}` }))
  const { found, malformed } = readAssignments(text)
  for (const [name, line] of malformed) {
    // Without its `=`, the name may run on into a secret.
    if (environment[name] === undefined && isWanted(name)) {
      return refuse(line, "a setting of distkv must have the form DISTKV_NAME=value")
    }
  }
  const own = [...found].filter(([name]) =>
    name.startsWith("DISTKV_") && environment[name] === undefined && isWanted(name)
  )
  const exists = (name: string): boolean => found.has(name) || Object.hasOwn(environment, name)
  for (const [name, assignment] of own) {
    const flaw = findReference(name, assignment, exists) ?? assignment.flaw
    if (flaw !== undefined) return refuse(assignment.line, `${name} ${flaw}`)
  }
  const others = [...found].filter(([name]) => environment[name] === undefined && !name.startsWith("DISTKV_"))
  return Result.succeed({
    path,
    variables: Object.fromEntries(own.map(([name, { value }]) => [name, value])),
    lines: new Map(own.map(([name, { line }]) => [name, line])),
    serviceVariables: Object.fromEntries(others.map(([name, { value }]) => [name, value])),
    warning: undefined
  })
}

/** Windows PowerShell writes UTF-16. The decoder drops a byte order mark. */
const decode = (bytes: Uint8Array): string =>
  new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes)

const readText = async (path: string): Promise<string> => {
  try {
    const found = await stat(path)
    // Reading a pipe could wait forever, or take its text away from the service.
    if (found.isFIFO()) throw new Error("it is a pipe")
    // Python's virtual environments are often folders of this name.
    return found.isFile() ? decode(await readFile(path)) : ""
  } catch (error) {
    if (Predicate.hasProperty(error, "code") && error.code === "ENOENT") return ""
    throw error
  }
}

/** All variables of such a file, unchecked. Empty if there is no file. */
export const readRawVariables = async (path: string): Promise<Readonly<Record<string, string>>> =>
  Object.fromEntries([...readAssignments(await readText(path)).found].map(([name, { value }]) => [name, value]))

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
