/** How the handlers of a store with the option `tracer` get their spans. */
import type { JobSpan } from "@distkv/jobs/internal"
import { Context } from "effect"

/** Runs a handler in its span. `readStopReason` tells why it was aborted, if it was. */
export type TraceJob = (
  span: JobSpan,
  run: () => Promise<unknown>,
  readStopReason: () => string | null
) => Promise<unknown>

export const JobTracer: Context.Reference<TraceJob | null> = Context.Reference("@distkv/promises/JobTracer", {
  defaultValue: (): TraceJob | null => null
})
