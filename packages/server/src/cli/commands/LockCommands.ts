/** `lock` and `elect`: run a command on one machine at a time. */
import { DistKv, type ServiceError } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Context, Deferred, Effect, Layer, Logger, type Scope } from "effect"
import { Argument, Command } from "effect/cli"
import { isBelowNohup } from "../child/Inheritance.ts"
import { exitWith, onSignals } from "../child/Relaying.ts"
import { followsSeparator } from "../child/Separator.ts"
import { clientOptions } from "../Connection.ts"
import { ExitStatus, misused } from "../ExitStatus.ts"
import { count, type EndpointFlags, endpoints, Json, orUndefined, timeoutWith, toggle, valued } from "../Flags.ts"
import { type GuardedCommand, type Held, runGuarded, whenLost } from "../lock/GuardedCommand.ts"
import { checkOutput, printJson, printLine } from "../Output.ts"
import { endingSignals, ignoreHangup } from "../Signals.ts"
import { escapeControls } from "../streams/Escaping.ts"

const common = {
  endpoints,
  timeout: timeoutWith("How long entering the queue may take, up to 60s (default: 5s)"),
  ttl: orUndefined(
    valued("ttl", SettingText.duration, "How long the others wait if this process dies (default: 30s)")
  ),
  wait: orUndefined(
    valued(
      "wait",
      SettingText.duration,
      "Exit with status 1 after waiting this long; 0s tries once (default: no limit)"
    )
  ),
  nohup: toggle("nohup", "Ignore SIGHUP instead of passing it on; use it with nohup, which Node can undo")
}

const command = Argument.String("command").pipe(
  Argument.withDescription("The command and its arguments, after --. It gets the fencing token in DISTKV_LOCK_TOKEN"),
  Argument.variadic()
)

const announce = Effect.fnUntraced(function*({ key, lease, token }: Held) {
  yield* (yield* Json)
    ? printJson({ key, lease: String(lease), token: String(token) })
    : printLine(`elected, with token ${token}`)
  yield* checkOutput
})

/** Acquires, runs the command or waits for a signal, releases, and exits. */
const hold = Effect.fnUntraced(
  function*(
    flags: EndpointFlags,
    title: string,
    given: GuardedCommand,
    acquire: (kv: DistKv["Service"]) => Effect.Effect<Held, ServiceError, Scope.Scope>
  ) {
    const ignoresHangup = given.ignoresHangup || isBelowNohup()
    if (ignoresHangup) yield* ignoreHangup
    const { RemoteDistKv } = yield* Effect.promise(() => import("@distkv/client"))
    const kv = Context.get(yield* Layer.build(RemoteDistKv.layer(yield* clientOptions(flags))), DistKv)
    const signalled = yield* Deferred.make<NodeJS.Signals>()
    const signals = endingSignals.filter((signal) => !ignoresHangup || signal !== "SIGHUP")
    yield* onSignals(signals, (signal) => Deferred.doneUnsafe(signalled, Effect.succeed(signal)))
    const held = yield* Effect.raceFirst(Deferred.await(signalled), acquire(kv))
    if (typeof held === "string") return held
    if (given.words.length > 0) return yield* runGuarded(title, held, { ...given, ignoresHangup })
    yield* announce(held)
    return yield* Effect.raceFirst(whenLost(title, held), Effect.as(Deferred.await(signalled), ExitStatus.done))
  },
  Effect.scoped,
  // Standard output belongs to the command.
  Effect.provide(
    Logger.layer([Logger.make(({ message }) => console.error(escapeControls(`distkv: ${String(message)}`)))])
  ),
  Effect.flatMap(exitWith)
)

export const lockCommand = Command.make("lock", {
  ...common,
  permits: count("permits", 1, "How many may hold the lock at a time (default: 1)"),
  name: Argument.String("name").pipe(Argument.withDescription("The name of the lock")),
  command
}, ({ command, endpoints, name, nohup, ...options }) => {
  const guarded = { words: command, ignoresHangup: nohup }
  return command.length > 0 && followsSeparator(command)
    ? hold(endpoints, `lock ${JSON.stringify(name)}`, guarded, (kv) => kv.lock(name, options))
    : Effect.fail(misused("expected a name and a command: distkv lock NAME -- COMMAND"))
}).pipe(
  Command.withDescription("Run a command while holding a lock; end it and exit with 8 if the lock is lost")
)

export const electCommand = Command.make("elect", {
  ...common,
  name: Argument.String("name").pipe(Argument.withDescription("The name of the election")),
  value: Argument.String("value").pipe(Argument.withDescription("The value that observers see, such as an address")),
  command
}, ({ command, endpoints, name, nohup, value, wait, ...options }) => {
  const campaign = (kv: DistKv["Service"]) => kv.election(name, options).campaign(value, { wait })
  return followsSeparator(command)
    ? hold(endpoints, `election ${JSON.stringify(name)}`, { words: command, ignoresHangup: nohup }, campaign)
    : Effect.fail(misused("expected a name and a value: distkv elect NAME VALUE [-- COMMAND]"))
}).pipe(Command.withDescription("Become the leader of an election, and lead while a command runs or until stopped"))
