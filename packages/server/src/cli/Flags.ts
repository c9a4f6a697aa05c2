/**
 * Kinds of flags, and the flags that several commands share. If a flag has an environment variable, its help names it.
 *
 * All values are read by the notations of `SettingText`. So a flag, its variable and the `Config` of an application
 * that embeds a node mean the same.
 */
import { parseNodeUrl } from "@distkv/client/internal"
import { defaultDataDir, environmentName, SettingText } from "@distkv/core/internal"
import { Duration, Option } from "effect"
import { type Command, type Completions, Flag, GlobalFlag } from "effect/cli"
import { hasVariable, readVariable } from "./FlagVariables.ts"

/** The completions for the values of flags, by the flags' names. */
export const flagCompletions = new Map<string, Completions.FlagType>()

/** The completions for a value, if its notation implies any. */
const chooseCompletion = (notation: SettingText.Notation<unknown>): Completions.FlagType | undefined => {
  if (notation === SettingText.toggle) return { _tag: "Boolean" }
  if (notation === SettingText.file) return { _tag: "Path", pathType: "file" }
  if (notation === SettingText.directory) return { _tag: "Path", pathType: "directory" }
  return "words" in notation ? { _tag: "Choice", values: (notation as SettingText.Choice<string>).words } : undefined
}

/** A flag that reads only the command line. */
const makeFlag = <A>(name: string, notation: SettingText.Notation<A>, description: string): Flag.Flag<A> => {
  const offer = chooseCompletion(notation)
  if (offer !== undefined) flagCompletions.set(name, offer)
  return Flag.String(name).pipe(
    Flag.withDescription(description),
    Flag.withMetavar(notation.metavar),
    Flag.filterMap((given) => Option.fromUndefinedOr(notation.parse(given)), () => notation.expected)
  )
}

const withVariableHint = (description: string, name: string, suffix = ""): string =>
  hasVariable(name) ? `${description} [env: ${environmentName(name)}${suffix}]` : description

/** A flag whose value is written in `notation`. A flag that is on or off needs no value. */
export const valued = <A>(
  name: string,
  notation: SettingText.Notation<A>,
  description: string
): Flag.Flag<A> => {
  const flag = Flag.withDefault(
    makeFlag(name, notation, withVariableHint(description, name)),
    readVariable(name, notation)
  )
  // The argument after such a flag is never its value.
  return chooseCompletion(notation)?._tag === "Boolean" ? Flag.withOptionalValue(flag, "true") : flag
}

/** A flag that is on or off, and off by default. */
export const toggle = (name: string, description: string): Flag.Flag<boolean> =>
  Flag.withDefault(valued(name, SettingText.toggle, description), false)

/** A flag with a whole number of at least `minimum`; undefined if it is not given. */
export const count = (
  name: string,
  minimum: number,
  description: string
): Flag.Flag<number | undefined> => orUndefined(valued(name, SettingText.wholeFrom(minimum), description))

/** A flag with one of several words. */
export const choice = <const Word extends string>(
  name: string,
  words: ReadonlyArray<Word>,
  description: string
): Flag.Flag<Word> => valued(name, SettingText.oneOf(...words), description)

/** A flag that can be repeated. Its environment variable holds all values, separated by commas. */
export const repeated = <A>(
  name: string,
  notation: SettingText.Notation<A>,
  description: string
): Flag.Flag<ReadonlyArray<A>> =>
  makeFlag(name, notation, withVariableHint(`${description}; repeatable`, name, ", comma-separated")).pipe(
    Flag.atLeast(1),
    Flag.withDefault(readVariable(name, SettingText.listOf(notation)))
  )

/** Makes a flag optional; undefined if it is not given. */
export const orUndefined = <A>(flag: Flag.Flag<A>): Flag.Flag<A | undefined> =>
  Flag.map(Flag.optional(flag), Option.getOrUndefined)

/** The node's data directory. */
export const dataDir: Flag.Flag<string> = valued(
  "data-dir",
  SettingText.directory,
  `The node's data directory (default: ${defaultDataDir})`
).pipe(Flag.withDefault(defaultDataDir))

const endpoint: SettingText.Notation<string> = {
  ...SettingText.httpAddress,
  parse: (given) => parseNodeUrl(given.trim())
}

const fingerprint: SettingText.Notation<string> = {
  metavar: "fingerprint",
  expected: "SHA256:…, as distkv keys show prints it",
  parse: (given) => given.trim().startsWith("SHA256:") ? given.trim() : undefined
}

export const defaultUrls: ReadonlyArray<string> = ["http://127.0.0.1:11000"]

/** `Credentials.ts` reads the variables of these flags, because any flag comes before all of them. */
const credential = (name: string, notation: SettingText.Notation<string>, description: string) =>
  orUndefined(makeFlag(name, notation, withVariableHint(description, name)))

/** The nodes to contact, and how. If one cannot be reached, the next one is tried. */
export const endpoints = {
  urls: repeated(
    "endpoint",
    endpoint,
    "The URL of a node: http://, https://, or ssh:// with its SSH port (default: http://127.0.0.1:11000)"
  ).pipe(
    Flag.withDefault<ReadonlyArray<string>>(defaultUrls)
  ),
  tokenFile: credential("token-file", SettingText.file, "Send the token in this file (default: DISTKV_TOKEN)"),
  dataDir: credential("data-dir", SettingText.directory, "Call the node that runs in this directory, as its operator"),
  ssh: {
    keyFile: orUndefined(
      valued("ssh-key", SettingText.file, "For ssh://, the private key (default: the keys in ~/.ssh and in the agent)")
    ),
    knownHostsFile: orUndefined(
      valued("ssh-known-hosts", SettingText.file, "For ssh://, the keys of the nodes (default: ~/.ssh/known_hosts)")
    ),
    hostKeys: orUndefined(
      repeated("ssh-host-key", fingerprint, "For ssh://, accept a node with this key, instead of using known hosts")
    )
  },
  caFile: orUndefined(
    valued(
      "ca-file",
      SettingText.file,
      "For https://, trust the certificates in this file (default: public authorities)"
    )
  ),
  certFile: orUndefined(
    valued("cert-file", SettingText.file, "For https://, the client certificate in PEM; it replaces a token")
  ),
  keyFile: orUndefined(valued("key-file", SettingText.file, "The private key of --cert-file, in PEM"))
}

export type EndpointFlags = Partial<Command.Command.Config.Infer<typeof endpoints>> & {
  readonly urls: ReadonlyArray<string>
}

/** `--timeout` with its own help, for commands in which it does not limit whole calls. */
export const timeoutWith = (description: string): Flag.Flag<Duration.Duration | undefined> =>
  orUndefined(
    valued("timeout", SettingText.durationBetween(Duration.millis(1), Duration.seconds(60)), description)
  )

/** The maximum duration of a call; undefined for the service's default of 5 s. */
export const timeout: Flag.Flag<Duration.Duration | undefined> = timeoutWith(
  "How long each call to a node may take, up to 60s (default: 5s)"
)

/** True if output is for programs. */
export const Json = GlobalFlag.Setting("json")({
  flag: toggle("json", "Print JSON, also for errors")
})
