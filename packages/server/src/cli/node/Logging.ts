/** The node's log. It goes to standard error, as standard output is for results. */
import { escapeLogText } from "@distkv/core/internal"
import { Cause, Context, Formatter, Layer, Logger, type LogLevel, References, Tracer } from "effect"
import { logLevels, type ProcessOptions } from "../../options/ConfiguredOptions.ts"
import { escapeControls } from "../streams/Escaping.ts"
import type { LogOutput } from "./LogOutput.ts"

/** The node of this process. Unless a flag names it, its id is known only once its directory is open. */
export interface LoggedNode {
  id: string | undefined
}

/** The fields that tie a line to its node and its trace. */
const collectIds = ({ id }: LoggedNode, { fiber }: Logger.Options<unknown>): Readonly<Record<string, string>> => {
  const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
  return {
    ...(id !== undefined && { node: id }),
    ...(span?.sampled === true && { trace_id: span.traceId, span_id: span.spanId })
  }
}

/** `2026-01-31T12:00:00.000Z INFO  node=n1 following n2 in term 3`, followed by the cause, if there is one. */
const textLine = (node: LoggedNode): Logger.Logger<unknown, string> =>
  Logger.make((options) => {
    const { cause, date, fiber, logLevel, message } = options
    const words = (Array.isArray(message) ? message : [message]).map((part) =>
      typeof part === "string" ? part : part instanceof Error ? part.message : JSON.stringify(part)
    )
    const fields = Object.entries({ ...fiber.getRef(References.CurrentLogAnnotations), ...collectIds(node, options) })
      .map(
        ([name, value]) =>
          `${name}=${typeof value === "string" && !/[\s"]/.test(value) ? value : JSON.stringify(value)}`
      )
    // The message comes last, because some messages end with a command to copy.
    const line = [date.toISOString(), logLevel.toUpperCase().padEnd(5), ...fields, ...words].join(" ")
    return escapeLogText(cause.reasons.length === 0 ? line : `${line}\n${Cause.pretty(cause)}`)
  })

const jsonLine = (node: LoggedNode): Logger.Logger<unknown, string> =>
  Logger.make((options) => {
    const record = Logger.formatStructured.log(options)
    const annotations = { ...record.annotations, ...collectIds(node, options) }
    return escapeControls(Formatter.formatJson({ ...record, annotations }))
  })

const printTo = (output: LogOutput | undefined, line: Logger.Logger<unknown, string>): Logger.Logger<unknown, void> =>
  output === undefined ?
    Logger.withConsoleError(line) :
    Logger.make((options) =>
      output.print(line.log(options), (lines) => {
        const message = `${lines} lines of the log were dropped, because nobody read standard error`
        return line.log({ ...options, cause: Cause.empty, logLevel: "Warn", message })
      })
    )

/** Writes log lines of at least `level` to standard error: through `output`, or else through the console. */
export const layer = (
  options: { readonly level: LogLevel.LogLevel; readonly format: "text" | "json"; readonly node: LoggedNode },
  output?: LogOutput
): Layer.Layer<never> =>
  Layer.mergeAll(
    Logger.layer([printTo(output, (options.format === "json" ? jsonLine : textLine)(options.node))]),
    Layer.succeed(References.MinimumLogLevel, options.level)
  )

/** The log that a command's flags ask for. */
export const layerFor = (
  { logFormat = "text", logLevel = "info" }: ProcessOptions,
  node: LoggedNode,
  output: LogOutput | undefined
): Layer.Layer<never> => layer({ level: logLevels[logLevel], format: logFormat, node }, output)
