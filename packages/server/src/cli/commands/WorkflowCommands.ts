/** `workflows` and `queues`. Their code is loaded when one of them runs. */
import { SettingText } from "@distkv/core/internal"
import { Effect, Option } from "effect"
import { Argument, Command } from "effect/cli"
import { jobStates } from "../../http/inspection/JobStates.ts"
import { runFilters } from "../../http/inspection/RunStates.ts"
import { choice, count, endpoints, orUndefined, timeout, toggle, valued } from "../Flags.ts"

const optional = (name: string, description: string) =>
  Argument.String(name).pipe(
    Argument.withDescription(description),
    Argument.optional,
    Argument.map(Option.getOrUndefined)
  )

const text = (name: string, metavar: string, description: string) =>
  orUndefined(valued(name, { ...SettingText.text, metavar }, description))

export const workflowsCommand = Command.make(
  "workflows",
  {
    endpoints,
    timeout,
    prefix: text("prefix", "prefix", "The prefix that DistKvCluster.layer was given (default: cluster/)"),
    state: orUndefined(
      choice("state", runFilters, "List the runs in this state; stalled ones were suspended by a failure")
    ),
    limit: count("limit", 1, "List at most this many runs (default: all)"),
    name: optional("name", "List the runs of this workflow: the running ones, and then the latest first"),
    id: optional("execution-id", "Show this run: its steps, its result or cause, and what it waits for")
  },
  (flags) =>
    Effect.flatMap(Effect.promise(() => import("../inspection/showWorkflows.ts")), (code) => code.showWorkflows(flags))
)
  .pipe(Command.withDescription("Count, list or show the runs of Effect's durable workflows"))

export const queuesCommand = Command.make(
  "queues",
  {
    endpoints,
    timeout,
    prefix: text("prefix", "prefix", "The prefix that the queues and schedules were given (default: queue/)"),
    limit: count("limit", 1, "List at most this many queues, schedules or jobs (default: all)"),
    schedules: toggle("schedules", "List only the schedules, with their next run times and last outcomes"),
    state: orUndefined(choice("state", jobStates, "List the queue's jobs in this state (default: failed)")),
    job: text("job", "id", "Show this job with its payload, cause and result; without a name, search all queues"),
    wait: toggle("wait", "With --job and a name: first wait until the job has ended"),
    hung: toggle("hung", "List the queue's handlers that still run after their timeout"),
    pause: toggle("pause", "Pause the queue or schedule in all replicas; running jobs finish"),
    resume: toggle("resume", "End that pause"),
    trigger: toggle("trigger", "Run the schedule cron/NAME now"),
    runNow: text("run-now", "id", "Make this delayed job due"),
    runAll: toggle("run-all", "Make all delayed jobs of the queue due"),
    cancel: text("cancel", "id", "Remove this waiting or delayed job"),
    running: toggle("running", "With --cancel: also remove a running job, and stop its handler"),
    cancelAll: orUndefined(
      choice("cancel-all", ["waiting", "delayed", "running"], "Remove all jobs in this state")
    ),
    retry: text("retry", "id", "Offer this failed job again, with all its attempts"),
    drop: text("drop", "id", "Delete this failed job"),
    retryAll: toggle("retry-all", "Retry all failed jobs of the queue"),
    dropAll: toggle("drop-all", "Delete all failed jobs of the queue"),
    name: optional("name", "List the jobs of this queue; those of a schedule are in cron/NAME")
  },
  (flags) =>
    Effect.flatMap(Effect.promise(() => import("../inspection/showQueues.ts")), (code) => code.showQueues(flags))
)
  .pipe(Command.withDescription("Show and manage queues, their jobs and cron schedules"))
