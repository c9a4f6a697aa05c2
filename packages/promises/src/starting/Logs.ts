/** The log of a store: plain lines on standard error, or entries for the caller's function. */
import { escapeLogText, isError } from "@distkv/core/internal/contract"
import { describeCause, shorten } from "@distkv/jobs/internal"
import { Cause, Context, Formatter, Logger, type LogLevel as EffectLevel, Predicate, References } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { LogEntry, LogLevel, StartOptions } from "../api/StartOptions.ts"
import { invalid, toError } from "../running/Failures.ts"

const minimums: Readonly<Record<LogLevel | "none", EffectLevel.LogLevel>> = {
  debug: "Debug",
  info: "Info",
  warn: "Warn",
  error: "Error",
  none: "None"
}

const levels: Partial<Record<EffectLevel.LogLevel, LogLevel>> = {
  Fatal: "error",
  Error: "error",
  Warn: "warn",
  Info: "info"
}

const toText = (part: unknown): string =>
  typeof part === "string" ? part : isError(part) ? describeCause(Cause.fail(part)) : Formatter.format(part)

const toEntry = ({ cause, fiber, logLevel, message }: Logger.Options<unknown>): LogEntry => ({
  level: levels[logLevel] ?? "debug",
  message: [message, cause.reasons.length === 0 ? [] : describeCause(cause)].flat().map(toText).join(" "),
  fields: { ...fiber.getRef(References.CurrentLogAnnotations) }
})

const ignore = (): void => undefined

/** If standard error has lost its reader, Node reports a line as an error of the stream, which ends the process. */
const allowLostLine = (): void => {
  const stream = (globalThis.process as Partial<NodeJS.Process> | undefined)?.stderr
  if (stream?.listeners === undefined || stream.listeners("error").includes(ignore)) return
  stream.on("error", ignore)
  setTimeout(() => stream.off("error", ignore), 0)
}

/** A message can quote a whole response or payload. The function `log` gets it uncut. */
const maxPrintedLength = 4000

const plain = Logger.withConsoleError(Logger.make((options) => {
  allowLostLine()
  const { level, message } = toEntry(options)
  return `distkv ${level}: ${shorten(escapeLogText(message.slice(0, maxPrintedLength + 1)), maxPrintedLength)}`
}))

/** An error of the caller's function, thrown or rejected, must not stop the node. */
const passTo = (log: (entry: LogEntry) => unknown): Logger.Logger<unknown, void> =>
  Logger.make((options) => {
    const report = (error: unknown): void => {
      plain.log(options)
      plain.log({ ...options, logLevel: "Error", cause: Cause.empty, message: ["the function log has failed:", error] })
    }
    try {
      const result = log(toEntry(options))
      if (Predicate.isPromiseLike(result)) void result.then(undefined, report)
    } catch (error) {
      report(error)
    }
  })

export const makeLogContext = (
  { log, logLevel = log === undefined ? "warn" : "info" }: Pick<StartOptions, "log" | "logLevel">
): Context.Context<never> => {
  if (log !== undefined && typeof log !== "function") {
    throw toError(invalid('log must be a function; for no log, set logLevel: "none"'))
  }
  if (!Object.hasOwn(minimums, logLevel)) {
    throw toError(invalid(`logLevel must be one of: ${Object.keys(minimums).join(", ")}`))
  }
  return Context.make(Logger.CurrentLoggers, new Set([log === undefined ? plain : passTo(AsyncResource.bind(log))]))
    .pipe(
      Context.add(References.MinimumLogLevel, minimums[logLevel])
    )
}
