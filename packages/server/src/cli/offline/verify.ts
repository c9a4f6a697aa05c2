/** Checks a data directory, record by record. */
import { isToBeReplaced } from "@distkv/core"
import { Offline } from "@distkv/core/internal"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Effect, Layer, Result } from "effect"
import { spawn } from "node:child_process"
import { failed } from "../ExitStatus.ts"
import { replacementSteps } from "../node/ReplacementSteps.ts"
import { noteLine, printJson, printLine, styled } from "../Output.ts"
import { exitBySignal } from "../Signals.ts"
import { checkExists } from "./directories.ts"

interface Flags {
  readonly dataDir: string
  readonly markFile: string | undefined
  readonly json: boolean
}

/** Set in the process that checks. A damaged file that is mapped into memory can end a process with a signal. */
const inside = "DISTKV_VERIFY_INSIDE"

const report = Effect.fnUntraced(function*(flags: Flags, problems: ReadonlyArray<string>, more: object) {
  const sound = problems.length === 0
  if (flags.json) yield* printJson({ dataDir: flags.dataDir, sound, problems, ...more })
  else {
    for (const problem of problems) yield* printLine(`${styled("red", "damaged")}: ${problem}`)
    if (sound) yield* printLine(`${styled("green", "sound")}: ${flags.dataDir}`)
  }
  if (!sound) {
    for (const line of replacementSteps(flags.dataDir, flags.markFile)) yield* noteLine(line)
    return yield* failed(`${flags.dataDir} is damaged`)
  }
})

const checkDirectory = Effect.fnUntraced(function*(flags: Flags) {
  const { dataDir, markFile } = flags
  yield* checkExists(dataDir)
  const storage = LmdbStorage.layer({ directory: dataDir, markFile, existing: true })
  const checked = yield* Effect.result(
    Effect.provide(Effect.all([Offline.checkLog, Offline.checkState]), Layer.fresh(storage))
  )
  if (Result.isFailure(checked)) {
    const { failure } = checked
    if (failure._tag === "StorageFailed" && isToBeReplaced(failure)) return yield* report(flags, [failure.message], {})
    // A newer format or a file that cannot be opened is not damage.
    return yield* failed(failure.message)
  }
  const [log, state] = checked.success
  const { base, hardState, identity, last } = log.found
  const problems = [...log.problems, ...state.problems]
  if (identity === null) return yield* failed(`${dataDir} does not contain a node's data yet`)
  if (!flags.json) {
    yield* printLine(`node ${identity.nodeId}, cluster ${identity.clusterId ?? "none yet"}`)
    yield* printLine(
      `log: ${log.entries} entries ${log.entries === 0 ? `after ${last}` : `(${base.index + 1} to ${last})`}, ` +
        `the last of term ${log.lastTerm}, ` +
        `${log.bytes} bytes; the node is in term ${hardState?.term ?? 0}`
    )
    yield* printLine(
      `state: entry ${state.meta?.applied.index ?? 0}, revision ${state.meta?.revision ?? 0}, ${state.entries} keys, ` +
        `${state.bytes} bytes, ${state.events} revisions of history, ${state.sessions} session rows`
    )
  }
  yield* report(flags, problems, {
    nodeId: identity.nodeId,
    incarnation: identity.incarnation,
    clusterId: identity.clusterId,
    term: String(hardState?.term ?? 0),
    votedFor: hardState?.votedFor ?? null,
    log: {
      first: String(base.index + 1),
      last: String(last),
      lastTerm: String(log.lastTerm),
      entries: log.entries,
      bytes: log.bytes
    },
    state: {
      applied: String(state.meta?.applied.index ?? 0),
      revision: String(state.meta?.revision ?? 0),
      compactRevision: String(state.meta?.compactRevision ?? 0),
      digest: state.meta?.digest?.toString(16) ?? null,
      keys: state.entries,
      bytes: state.bytes,
      events: state.events,
      sessionRows: state.sessions
    }
  })
})

/** A damaged file can cause these signals. Any other one comes from outside, and says nothing about the data. */
const crashSignals: ReadonlySet<string> = new Set(["SIGABRT", "SIGBUS", "SIGFPE", "SIGILL", "SIGSEGV", "SIGTRAP"])

type Ended = { readonly status: number | null; readonly signal: string | null }

/** Runs the same command in another process. */
const checkInChild = (flags: Flags): Effect.Effect<Ended> =>
  Effect.callback((resume) => {
    const args = ["verify", "--data-dir", flags.dataDir]
    if (flags.markFile !== undefined) args.push("--mark-file", flags.markFile)
    if (flags.json) args.push("--json")
    const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...args], {
      stdio: "inherit",
      env: { ...process.env, [inside]: "1" }
    })
    child.on("exit", (status, signal) => resume(Effect.succeed({ status, signal })))
    child.on("error", () => resume(Effect.succeed({ status: null, signal: "ENOENT" })))
    return Effect.sync(() => child.kill())
  })

/** Checks the directory in another process, which prints the result, and exits with its status. */
export const verify = Effect.fnUntraced(function*(flags: Flags) {
  if (process.env[inside] === "1") return yield* checkDirectory(flags)
  const { signal, status } = yield* checkInChild(flags)
  if (signal === "SIGINT") return exitBySignal(signal)
  if (signal !== null && !crashSignals.has(signal)) return yield* failed(`the check did not finish: ${signal}`)
  if (signal !== null) {
    return yield* report(
      flags,
      [`reading the files ended the process with ${signal}: a file is damaged or truncated`],
      {}
    )
  }
  if (status !== 0) return yield* Effect.sync(() => process.exit(status ?? 1))
})
