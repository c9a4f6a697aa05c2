/** A program's own `process`, `console` and `fetch`. */
import { currentOwner, intercept, nodeRealm, realms, redefine, type Undo } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import { readFileSync } from "node:fs"
import { format, parseEnv } from "node:util"
import { simulatedStoreKey } from "../../starting/Simulated.ts"
import { findProgram, loadingPackage, type Program, replaceCall, replaceField, replaceObject } from "./Current.ts"

const { process: nodeProcess } = nodeRealm

const emitterCalls = [
  "on",
  "once",
  "off",
  "addListener",
  "prependListener",
  "prependOnceListener",
  "removeListener",
  "removeAllListeners",
  "listeners",
  "listenerCount"
] as const

/** Calls the program's listeners, and returns their results. A listener that throws ends the process, as in Node. */
export const emitEvent = ({ events, owner }: Program, name: string, ...args: ReadonlyArray<unknown>): Array<unknown> =>
  events.rawListeners(name).map((listener) => {
    owner.parts.loop.hasRun = true
    try {
      return owner.isOver ? undefined : currentOwner.run(owner, () => Reflect.apply(listener, nodeProcess, args))
    } catch (error) {
      owner.catchError = undefined
      return owner.onUncaught(error)
    }
  })

/** Only an error can keep the caller from going on. The errors of a process that has ended are ignored. */
const exit = (program: Program, call: string): never => {
  program.owner.exit(`it has called ${call}`)
  throw new Error(`the simulated process has ended by ${call}`)
}

const replaceEndings = (): ReadonlyArray<Undo> => [
  replaceCall(nodeProcess, "exit", (program, [code = 0]) => exit(program, `process.exit(${format(code)})`)),
  replaceCall(nodeProcess, "abort", (program) => exit(program, "process.abort()")),
  replaceCall(nodeProcess, "kill", (program, [pid, signal = "SIGTERM"], kill) => {
    const name = format(signal)
    if (signal === 0) return kill()
    if (pid !== nodeProcess.pid) program.owner.onRealIo("a signal to another process")
    else if (program.events.listenerCount(name) === 0) exit(program, `process.kill with ${name}`)
    else setImmediate(() => emitEvent(program, name, name))
    return true
  })
]

/** Stacks are left out: they are long, and differ between test runners. */
const tell = ({ owner }: Program, text: string): void => {
  if (!owner.isOver) owner.parts.journal.begin("output", owner.host.label, text.replace(/\n\s+at .*/g, "").trimEnd())
}

const replaceOutput = (): ReadonlyArray<Undo> => [
  ...["log", "info", "warn", "error", "debug"].map((name) =>
    replaceCall(nodeRealm.console, name, (program, args) => tell(program, format(...args)))
  ),
  ...[nodeProcess.stdout, nodeProcess.stderr].map((stream) =>
    replaceCall(stream, "write", (program, [chunk, ...rest]) => {
      tell(program, Buffer.from(chunk as string).toString())
      for (const callback of rest.filter(Predicate.isFunction)) process.nextTick(callback)
      return true
    })
  )
]

const replaceFetch = (): Undo =>
  replaceCall(nodeRealm, "fetch", async ({ fetch: fake, owner }, args) => {
    const [input, init] = args as Parameters<typeof fetch>
    if (fake === undefined) owner.onRealIo(`fetch ${Predicate.hasProperty(input, "url") ? input.url : String(input)}`)
    if (fake === undefined || owner.isOver) return await new Promise(() => {})
    return await fake(input, init)
  })

/** Under Jest, the store's errors and bytes belong to the test's realm. A program must still recognise them. */
const joinRealms = (): ReadonlyArray<Undo> =>
  realms.length === 1 ?
    [] :
    (["Error", "Uint8Array", "Promise"] as const).map((name) =>
      intercept(nodeRealm[name], Symbol.hasInstance, {
        apply: (isInstance, self, args) =>
          Reflect.apply(isInstance, self, args) ||
          (self === nodeRealm[name] && Reflect.apply(isInstance, globalThis[name], args))
      })
    )

/** A package is loaded outside of the simulation, where it would get a real store. */
const findOpen = (): Program["open"] | undefined => {
  const file = loadingPackage.getStore()
  return file === undefined ? findProgram()?.open : () => {
    throw new TypeError(`${file} opens a store while it loads, which all nodes would share: open it in a function`)
  }
}

export const replaceProcess = (): ReadonlyArray<Undo> => {
  const { exitCode } = nodeProcess
  return [
    () => void (nodeProcess.exitCode = exitCode),
    // Hono's server replaces these classes, so they are put back.
    ...["Request", "Response"].map((name) => redefine(nodeRealm, name, {})),
    replaceObject(nodeProcess, "env", ({ env }) => env),
    replaceObject(nodeProcess, "argv", ({ argv }) => argv),
    replaceCall(nodeProcess, "loadEnvFile", ({ env }, [path = ".env"]) => {
      for (const [name, value] of Object.entries(parseEnv(readFileSync(path as string, "utf8")))) env[name] ??= value
    }),
    redefine(nodeProcess, simulatedStoreKey, { get: findOpen }),
    replaceField(nodeProcess, "mainModule", ({ file, requireCache }) => requireCache[file]),
    // A test runner's worker has a channel to its parent, which must not get a program's "ready".
    replaceField(nodeProcess, "send", () => undefined),
    ...emitterCalls.map((name) =>
      replaceCall(nodeProcess, name, ({ events }, args) => {
        const result: unknown = Reflect.apply(Reflect.get(events, name), events, args)
        return result === events ? nodeProcess : result
      })
    ),
    ...replaceEndings(),
    ...replaceOutput(),
    replaceFetch(),
    ...joinRealms()
  ]
}
