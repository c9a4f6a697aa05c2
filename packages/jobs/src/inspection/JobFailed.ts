/** The error of `result` for a job that has been given up. */
import { Schema } from "effect"

/** The awaited job has failed for good. `reason` is its stored cause, or null if the payload left no room for that. */
export class JobFailed extends Schema.TaggedError<JobFailed>()("JobFailed", {
  id: Schema.String,
  reason: Schema.NullOr(Schema.String),
  message: Schema.String
}) {}
