/** The notation of settings as text: the same in files, in the environment and on a command line. */
import { ByteSize, Duration, Option, Schema } from "effect"
import { formatHostPort, type HostPort, parseHostPort, parseReachable } from "./HostPort.ts"
import { NodeId } from "./Identity.ts"
import { parseShortDuration } from "./Milliseconds.ts"

/** One way to write a value. */
export interface Notation<out A> {
  /** Completes "it must be …". */
  readonly expected: string
  /** The name of the value in the help of a command. */
  readonly metavar: string
  /** Returns undefined for text in any other notation. */
  readonly parse: (text: string) => A | undefined
}

const notation = <A>(metavar: string, expected: string, parse: (text: string) => A | undefined): Notation<A> => ({
  expected,
  metavar,
  // Values from files and scripts can have blanks around them.
  parse: (text) => parse(text.trim())
})

/** The same notation, for those values only that satisfy `holds`. */
export const restricted = <A>(
  { metavar, parse }: Notation<A>,
  expected: string,
  holds: (value: A) => boolean
): Notation<A> => ({
  expected,
  metavar,
  parse: (text) => {
    const value = parse(text)
    return value !== undefined && holds(value) ? value : undefined
  }
})

/** `300ms`, `1s`, `1.5s`, `2m`, and the notation of Effect (`300 millis`). */
export const duration: Notation<Duration.Duration> = notation("duration", "a duration such as 300ms or 1s", (text) => {
  const short = parseShortDuration(text)
  if (short !== undefined) return short
  const long = Option.getOrUndefined(Schema.decodeUnknownOption(Schema.DurationFromString)(text))
  return long !== undefined && Duration.isFinite(long) && !Duration.isNegative(long) ? long : undefined
})

/** A finite duration between two others, both included. */
export const durationBetween = (
  minimum: Duration.Duration,
  maximum: Duration.Duration = Duration.infinity
): Notation<Duration.Duration> =>
  restricted(
    duration,
    Duration.isFinite(maximum)
      ? `a duration from ${durationText(minimum)} to ${durationText(maximum)}`
      : `a duration of at least ${durationText(minimum)}`,
    (value) => Duration.between(value, { minimum, maximum })
  )

/** Writes a duration in the notation `duration`. */
export const durationText = (value: Duration.Duration): string => {
  const ms = Duration.toMillis(value)
  return ms >= 1000 && ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`
}

export const number: Notation<number> = notation("number", "a number", (text) => {
  const value = text === "" ? Number.NaN : Number(text)
  return Number.isFinite(value) ? value : undefined
})

export const whole: Notation<number> = {
  ...restricted(number, "a whole number", Number.isSafeInteger),
  metavar: "integer"
}

/** A whole number of at least `minimum`. */
export const wholeFrom = (minimum: number): Notation<number> =>
  restricted(whole, `a whole number of at least ${minimum}`, (value) => value >= minimum)

/** A number of bytes, with or without a unit. */
export const bytes: Notation<number> = notation("bytes", "a number of bytes such as 268435456 or 256MiB", (text) => {
  const plain = whole.parse(text)
  if (plain !== undefined) return plain < 0 ? undefined : plain
  const [, amount, prefix = "", binary] = /^(\d+(?:\.\d+)?)\s*([kmgt])(i?)b$/i.exec(text) ?? []
  if (amount === undefined) return undefined
  const letter = binary === "" ? prefix.toUpperCase().replace("K", "k") : prefix.toUpperCase()
  const size = ByteSize.fromString(`${amount}${letter}${binary === "" ? "" : "i"}B`)
  return Option.getOrUndefined(Option.flatMap(size, ByteSize.toNumber))
})

const switches = new Map([
  ...["true", "yes", "on", "1", "y"].map((word) => [word, true] as const),
  ...["false", "no", "off", "0", "n"].map((word) => [word, false] as const)
])

export const toggle: Notation<boolean> = notation(
  "boolean",
  "true or false",
  (text) => switches.get(text.toLowerCase())
)

/** The notation of a value that is one of several words. */
export interface Choice<out Word extends string> extends Notation<Word> {
  readonly words: ReadonlyArray<Word>
}

/** One of these words, in upper or lower case. */
export const oneOf = <const Word extends string>(...words: ReadonlyArray<Word>): Choice<Word> => ({
  words,
  ...notation(
    words.join("|"),
    words.join(", ").replace(/, ([^,]*)$/, " or $1"),
    (text) => words.find((word) => word === text.toLowerCase())
  )
})

export const text: Notation<string> = {
  expected: "text that is not empty",
  metavar: "string",
  parse: (given) => given === "" ? undefined : given
}

/** The path of a file, which need not exist. */
export const file: Notation<string> = { ...text, metavar: "file" }

/** The path of a directory, which need not exist. */
export const directory: Notation<string> = { ...text, metavar: "directory" }

const isNodeId = Schema.is(NodeId)

export const nodeId: Notation<NodeId> = notation(
  "string",
  "a name of 1 to 64 letters, digits, dots, dashes or underscores",
  (text) => isNodeId(text) ? text : undefined
)

const hostPortExpected = "HOST:PORT, such as 127.0.0.1:12000"

/** An address to listen on. Port 0 chooses a free port. */
export const hostPort: Notation<HostPort> = notation("host:port", hostPortExpected, parseHostPort)

const writtenBy = (read: (text: string) => HostPort | undefined) => (text: string): string | undefined => {
  const address = read(text)
  return address === undefined ? undefined : formatHostPort(address)
}

/** The address at which other nodes reach this one. Port 0 means the port that it listens on. */
export const ownAddress: Notation<string> = notation("host:port", hostPortExpected, writtenBy(parseHostPort))

/** The address of another node. */
export const address: Notation<string> = notation("host:port", hostPortExpected, writtenBy(parseReachable))

/** The address of a node's HTTP interface: a URL, or `HOST:PORT`, which means `http://HOST:PORT`. */
export const httpAddress: Notation<string> = notation(
  "url",
  "a URL or HOST:PORT, such as http://127.0.0.1:11000",
  (text) => {
    if (parseHostPort(text) !== undefined) return `http://${text}`
    return /^https?:\/\/[^/]/i.test(text) && URL.canParse(text) ? text : undefined
  }
)

/** Several values, separated by commas. */
export const listOf = <A>({ expected, metavar, parse }: Notation<A>): Notation<ReadonlyArray<A>> => ({
  expected: `${expected}, or several separated by commas`,
  metavar,
  parse: (text) => {
    const all = text.split(",").filter((part) => part.trim() !== "").map(parse)
    return all.length > 0 && all.every((value) => value !== undefined) ? all : undefined
  }
})

/** How a new node starts; see `Start`. */
export const start: Notation<"bootstrap" | "await" | { readonly join: ReadonlyArray<string> }> = notation(
  "string",
  "bootstrap, await, or the HOST:PORT of members to join, separated by commas",
  (text) => {
    if (text === "bootstrap" || text === "await") return text
    const join = listOf(address).parse(text)
    return join === undefined ? undefined : { join }
  }
)
