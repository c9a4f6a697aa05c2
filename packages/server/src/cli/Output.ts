/** The output of the program. Results go to standard output, everything else to standard error. */
import { Deferred, Effect } from "effect"
import { styleText } from "node:util"
import { OutputFailed } from "./ExitStatus.ts"
import { escapeControls, escapeExceptStyles } from "./streams/Escaping.ts"
import { StandardStreams } from "./streams/OutputStream.ts"
import { awaitReaderExit } from "./streams/ReaderExit.ts"

type Style = "bold" | "red" | "green" | "yellow" | "cyan"

/** Colours `text` if the stream is a terminal that supports colours. */
export const styled = (style: Style, text: string, stream: NodeJS.WritableStream = process.stdout): string =>
  styleText(style, text, { stream })

/** Prints text that comes from this program alone, such as the help. */
export const printVerbatim = (text: string): Effect.Effect<void> =>
  StandardStreams.use(({ stdout }) => stdout.write(`${text}\n`))

/** Prints a line of a result. On a terminal, control characters are escaped. */
export const printLine = (line: string): Effect.Effect<void> =>
  StandardStreams.use(({ stdout }) => stdout.write(`${stdout.sink.isTerminal ? escapeExceptStyles(line) : line}\n`))

/** Prints a value as one line of JSON. */
export const printJson = (value: unknown): Effect.Effect<void> => printLine(JSON.stringify(value))

/** Prints a stored value byte for byte. A terminal gets it as escaped text that ends with a line feed. */
export const printValue = (bytes: Uint8Array): Effect.Effect<void> =>
  StandardStreams.use(({ stdout }) => {
    if (!stdout.sink.isTerminal) return stdout.write(bytes)
    const text = escapeControls(new TextDecoder().decode(bytes))
    return stdout.write(text.endsWith("\n") ? text : `${text}\n`)
  })

/** Prints a message for people. Control characters are always escaped, because logs are read on terminals too. */
export const noteLine = (line: string): Effect.Effect<void> =>
  StandardStreams.use(({ stderr }) => stderr.write(`${escapeExceptStyles(line)}\n`))

/** Fails if any output so far could not be written. */
export const checkOutput: Effect.Effect<void, OutputFailed> = StandardStreams.use(({ stderr, stdout }) => {
  const [stream, failure] = stdout.failure === undefined
    ? ["standard error", stderr.failure]
    : ["standard output", stdout.failure]
  return failure === undefined ? Effect.void : Effect.fail(new OutputFailed({ stream, reason: failure.message }))
})

/** Runs a command that only prints, and interrupts it once its output is no longer read or cannot be written. */
export const whileOutputIsOpen = <E, R>(command: Effect.Effect<void, E, R>): Effect.Effect<void, E, R> =>
  StandardStreams.use(({ stdout }) =>
    Effect.raceFirst(command, Effect.raceFirst(Deferred.await(stdout.closed), awaitReaderExit(stdout.sink.descriptor)))
  )

/** Quotes a word for a shell, if necessary. */
export const shellWord = (word: string): string =>
  /^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** Aligns rows in columns. The first row is the heading. */
export const table = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> => {
  const widths = rows.reduce<ReadonlyArray<number>>(
    (seen, row) => row.map((cell, column) => Math.max(seen[column] ?? 0, cell.length)),
    []
  )
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)).join("  ").trimEnd())
}
