/**
 * Stands between the program and a store, and knows none of its calls. It wraps each function that it finds in the
 * store or in a result, so a new call is treated like all others, and is reported until a step makes it.
 */
import { Predicate } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import type { StandardSchema } from "../../src/index.ts"
import { Timeline } from "./Timeline.ts"

type Call = (...args: ReadonlyArray<unknown>) => unknown

/** The content of the storage during one call. `parent` is the call that has returned the function's object. */
interface Context {
  readonly name: string
  readonly parent?: Context
}

const isWithin = (context: Context | undefined, outer: Context): boolean =>
  context !== undefined && (context === outer || isWithin(context.parent, outer))

const isData = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !(value instanceof AbortSignal || value instanceof Promise)

/** A deep copy, in which `replace` gives the functions. */
const copy = (value: unknown, path: string, replace: (call: Call, path: string) => Call): unknown => {
  if (typeof value === "function") return replace(value as Call, path)
  if (!isData(value) || value instanceof Error || path.endsWith("Symbol(distkv.keyspace)")) return value
  if (value instanceof Uint8Array) return new Uint8Array(value)
  if (value instanceof Date || value instanceof Map || value instanceof Set) return structuredClone(value)
  if (Array.isArray(value)) return value.map((part) => copy(part, path, replace))
  const fields = Reflect.ownKeys(value).map((
    name
  ) => [name, copy(Reflect.get(value, name), `${path}.${String(name)}`, replace)])
  return Object.setPrototypeOf(Object.fromEntries(fields), Object.getPrototypeOf(value))
}

const overwrite = (value: unknown): void => {
  if (!isData(value) || value instanceof Error) return
  if (value instanceof Uint8Array) value.fill(0x3f)
  else if (value instanceof Date) value.setTime(-1)
  else if (value instanceof Map || value instanceof Set) value.clear()
  else {
    for (const [name, part] of Object.entries(value)) {
      overwrite(part)
      if (typeof part !== "function") Reflect.set(value, name, "overwritten")
    }
    if (Array.isArray(value)) Reflect.set(value, "length", 0)
  }
}

export class Caller {
  /** The callbacks that ran in the context of another call. */
  readonly strays: Array<string> = []
  /** The names of all calls that it has found. */
  readonly offered: Set<string> = new Set()
  readonly timeline: Timeline = new Timeline()
  private readonly made = new Set<string>()
  private readonly storage = new AsyncLocalStorage<Context>()
  private readonly shared: Array<unknown> = []
  private readonly spoil: (value: unknown) => void

  /** A careless caller overwrites each argument right after its call, and each result after it has read it. */
  constructor(manner: "careful" | "careless") {
    this.spoil = manner === "careless" ? overwrite : () => undefined
  }

  wrap<Api extends object>(name: string, api: Api): Api {
    return copy(api, name, (call, path) => this.wrapCall(call, path, { name })) as Api
  }

  listUnusedCalls(): ReadonlyArray<string> {
    return [...this.offered].filter((name) => !this.made.has(name))
  }

  endStep(): void {
    this.spoil(this.shared.splice(0))
  }

  private wrapCall(call: Call, name: string, parent: Context): Call {
    // The members of an iterator are the language's, not ours.
    if (!name.includes("asyncIterator)()")) this.offered.add(name)
    return (...args) => {
      this.made.add(name)
      const context = { name, parent }
      const given = args.map((argument) => this.give(argument, context))
      const endCall = this.timeline.beginCall(name, args)
      const result = this.run(context, () => call(...given), endCall)
      this.spoil(given.filter((argument) => !Predicate.hasProperty(argument, "~standard")))
      if (!(result instanceof Promise)) return this.read(result, context)
      return result.then((value) => this.read(value, context), (error: Error) => {
        throw Object.assign(error, this.read(Object.fromEntries(Object.entries(error)), context))
      })
    }
  }

  /** The timeline sees an outcome before it is overwritten. */
  private run(context: Context, call: () => unknown, endCall: (outcome: unknown) => void): unknown {
    try {
      const result = this.storage.run(context, call)
      if (result instanceof Promise) result.then(endCall, endCall)
      else endCall(result)
      return result
    } catch (error) {
      endCall(error)
      throw error
    }
  }

  private give(argument: unknown, context: Context): unknown {
    const check = (isRight: boolean): void => {
      if (!isRight) this.strays.push(`a callback of ${context.name} ran in ${this.storage.getStore()?.name}`)
    }
    if (Predicate.hasProperty(argument, "~standard")) {
      const validate = (value: unknown) => {
        check(isWithin(this.storage.getStore(), context))
        return (argument as StandardSchema)["~standard"].validate(value)
      }
      return { "~standard": { version: 1, validate } }
    }
    return copy(argument, "", (callback) => (...args) => {
      check(isWithin(this.storage.getStore(), context))
      return copy(callback(...this.read(args, context) as typeof args), "", (call) => call)
    })
  }

  private read(result: unknown, context: Context): unknown {
    const { name } = context
    const seen = copy(result, `${name}()`, (call, path) => this.wrapCall(call, path, context))
    // The readers of a live copy share its values by design, so those are overwritten when the step has closed it.
    if (/\.live(Map)?\(\)/.test(name)) this.shared.push(result)
    else this.spoil(result)
    return seen
  }
}
