/** The twins of the calls that look at a queue's jobs and manage them. */
import type { ManagementCalls } from "@distkv/jobs/internal"
import { Effect } from "effect"
import { JobFailed, type JobManagement } from "../api/JobManagement.ts"
import { unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { splitSignal } from "../running/Signals.ts"
import { withoutOptions } from "./Service.ts"

export const makeJobManagement = (calls: ManagementCalls, runner: Runner): JobManagement => ({
  get: (id, options) => runner.call("read", options, withoutOptions(calls.get(id))),
  list: (options) => runner.call("read", options, (rest) => calls.list(rest!)),
  // The wait has no deadline, so it is a task, which `close` ends at once.
  result: async (id, options) => {
    const [signal, rest] = splitSignal(options)
    const task = runner.begin(signal)
    const outcome = calls.result(id).pipe(
      Effect.map((value) => ({ value })),
      Effect.catchTag("JobFailed", (failure) => Effect.succeed({ failure }))
    )
    const exit = await task.run(withoutOptions(outcome)(rest))
    await task.stop()
    const ended = unwrap(exit)
    if ("failure" in ended) throw new JobFailed(ended.failure)
    return ended.value
  },
  runNow: (id, options) => runner.call("write", options, withoutOptions(calls.runNow(id))),
  cancel: (id, options) => runner.call("write", options, (rest) => calls.cancel(id, rest)),
  counts: (options) => runner.call("read", options, withoutOptions(calls.counts)),
  failed: (options) => runner.call("read", options, calls.failed),
  retry: (id, options) => runner.call("write", options, withoutOptions(calls.retry(id))),
  drop: (id, options) => runner.call("write", options, withoutOptions(calls.drop(id))),
  clear: (options) => runner.call("write", options, withoutOptions(calls.clear))
})
