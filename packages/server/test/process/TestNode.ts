/** Starts, watches and ends processes of the program. */
import { prepareStart, programFile, type Ready, waitUntilListening } from "@distkv/harness"
import { Deferred, Duration, Effect, Schema, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"

export { programFile, type Ready }

/** The time limit for events that must happen. It says nothing about speed: a busy machine can take minutes. */
export const patience = Duration.minutes(5)
/** The time limit of a test that starts many processes, in milliseconds. */
export const testLimitMs = 900_000

/** The exit status and the output of a process. */
export interface Ended {
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** A running process of the program. */
export interface Program {
  readonly pid: number
  readonly stdout: () => string
  readonly stderr: () => string
  readonly signal: (signal: NodeJS.Signals) => Effect.Effect<void>
  readonly ended: Effect.Effect<Ended>
}

export class TestFailed extends Schema.TaggedError<TestFailed>()("TestFailed", { message: Schema.String }) {}

/** A temporary directory, removed when the scope closes. */
export const temporaryDirectory: Effect.Effect<string, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-test-"))),
  (dir) => Effect.sync(() => fs.rmSync(dir, { recursive: true, force: true }))
)

const environment = (more: Readonly<Record<string, string>>): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(DISTKV|OTEL)_/.test(name))),
  NO_COLOR: "1",
  ...more
})

const killHard = (child: ChildProcess, ended: Deferred.Deferred<Ended>): Effect.Effect<void> =>
  Effect.gen(function*() {
    // SIGKILL also ends a suspended process, so this always returns.
    child.kill("SIGKILL")
    yield* Deferred.await(ended)
  })

export interface SpawnOptions {
  readonly cwd?: string | undefined
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly input?: string | Uint8Array | undefined
  /** The script that Node runs instead of `bin/distkv.mjs`. */
  readonly file?: string | undefined
  /** Flags of Node itself. */
  readonly nodeFlags?: ReadonlyArray<string> | undefined
  /** Closes the reading end of its output, so that printing fails. */
  readonly unread?: boolean | undefined
}

/** Starts the program. If it is still running when the scope closes, it is killed. */
export const spawnProgram = Effect.fnUntraced(function*(
  args: ReadonlyArray<string>,
  options: SpawnOptions = {}
): Effect.fn.Return<Program, never, Scope.Scope> {
  const ended = yield* Deferred.make<Ended>()
  const child = yield* Effect.acquireRelease(
    Effect.sync(() =>
      spawn(process.execPath, [...options.nodeFlags ?? [], options.file ?? programFile, ...args], {
        cwd: options.cwd,
        env: environment(options.env ?? {}),
        stdio: ["pipe", "pipe", "pipe"]
      })
    ),
    (child) => killHard(child, ended)
  )
  let stdout = ""
  let stderr = ""
  child.stdout.setEncoding("utf8").on("data", (text: string) => stdout += text)
  child.stderr.setEncoding("utf8").on("data", (text: string) => stderr += text)
  if (options.unread === true) { for (const output of [child.stdout, child.stderr]) output.destroy() }
  child.once(
    "close",
    (status, signal) => Deferred.doneUnsafe(ended, Effect.succeed({ status, signal, stdout, stderr }))
  )
  child.stdin.on("error", () => undefined)
  child.stdin.end(options.input)
  return {
    pid: child.pid ?? 0,
    stdout: () => stdout,
    stderr: () => stderr,
    signal: (signal) => Effect.sync(() => void child.kill(signal)),
    ended: Deferred.await(ended)
  }
})

/** Runs a command and waits for its end. */
export const runProgram = (args: ReadonlyArray<string>, options: SpawnOptions = {}): Effect.Effect<Ended, TestFailed> =>
  Effect.scoped(
    Effect.flatMap(
      spawnProgram(args, options),
      (program) => within(`distkv ${args.join(" ")} ends`, patience, program.ended)
    )
  )

/** Fails if `effect` takes longer than `limit`. It is for events that must happen, not for measuring speed. */
export const within = <A, E, R>(
  what: string,
  limit: Duration.Duration,
  effect: Effect.Effect<A, E, R>,
  detail: () => string = () => ""
): Effect.Effect<A, E | TestFailed, R> =>
  Effect.timeoutOrElse(effect, {
    duration: limit,
    orElse: () => Effect.fail(new TestFailed({ message: `not within ${Duration.format(limit)}: ${what}\n${detail()}` }))
  })

/** Polls until the answer is not undefined. */
export const eventually = <A, E, R>(
  what: string,
  limit: Duration.Duration,
  ask: Effect.Effect<A | undefined, E, R>,
  detail?: () => string
): Effect.Effect<A, E | TestFailed, R> =>
  within(
    what,
    limit,
    Effect.gen(function*() {
      while (true) {
        const answer = yield* ask
        if (answer !== undefined) return answer
        yield* Effect.sleep(Duration.millis(30))
      }
    }),
    detail
  )

/** The process of a node that is listening. */
export interface NodeProcess extends Program {
  readonly ready: Ready
  /** Waits for the line that says the node serves. */
  readonly serves: Effect.Effect<void, TestFailed>
}

/** Short times, so that elections do not dominate the duration of a test. */
const timing = ["--election-timeout", "300ms", "--heartbeat", "60ms"]

/** Starts a node on free ports and waits until it listens. The SSH port is kept in the directory for the next start. */
export const startNode = Effect.fnUntraced(function*(
  dir: string,
  flags: ReadonlyArray<string>,
  options: Pick<SpawnOptions, "env" | "file" | "nodeFlags" | "unread"> = {}
): Effect.fn.Return<NodeProcess, TestFailed, Scope.Scope> {
  fs.mkdirSync(dir, { recursive: true })
  const readyFile = path.join(dir, "ready.json")
  const drawn = [...flags.includes("--raft") ? [] : ["--raft", "127.0.0.1:0"], "--http", "127.0.0.1:0"]
  const program = yield* spawnProgram(
    prepareStart(dir, readyFile, [...drawn, ...flags.includes("--election-timeout") ? [] : timing, ...flags]),
    { ...options, cwd: path.dirname(dir) }
  )
  const listens = Effect.tryPromise({
    // `tooEarly` reports an exit. It interrupts this wait, which must then stop polling.
    try: (signal) =>
      waitUntilListening(
        { name: dir, readyFile, exit: () => signal.aborted ? "an interruption" : undefined, output: program.stderr },
        Duration.toMillis(patience)
      ),
    catch: (error) => new TestFailed({ message: String(error) })
  })
  const tooEarly = Effect.flatMap(
    program.ended,
    (ended) =>
      Effect.fail(new TestFailed({ message: `${dir} ended with ${ended.status ?? ended.signal}:\n${ended.stderr}` }))
  )
  const ready = yield* Effect.raceFirst(listens, tooEarly)
  const serves = Effect.raceFirst(
    Effect.asVoid(eventually(
      `${dir} serves`,
      patience,
      Effect.sync(() => program.stdout().includes("ready") ? true : undefined),
      program.stderr
    )),
    tooEarly
  )
  return { ...program, ready, serves }
})
