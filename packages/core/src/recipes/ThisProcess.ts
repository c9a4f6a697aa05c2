/**
 * The only file of core that looks at its process: for the default of `LockHolder`, of which simulations provide their
 * own, for the asynchronous context of callers, and for hashes.
 */
import { Result } from "effect"

interface Hash {
  readonly update: (text: string, encoding: "utf16le") => Hash
  readonly digest: (encoding: "base64url") => string
}

interface Modules {
  readonly "node:crypto": { readonly createHash: (algorithm: "sha256") => Hash }
  readonly "node:os": { readonly hostname: () => string }
  readonly "node:async_hooks": {
    readonly AsyncResource: new(type: string) => { readonly runInAsyncScope: <A>(f: () => A) => A }
  }
}

/** The parts of Node, Bun and Deno that are used. A browser has none of them. */
interface Runtime {
  readonly process?: {
    readonly pid?: number
    readonly getBuiltinModule?: <Name extends keyof Modules>(name: Name) => Modules[Name] | undefined
  }
  readonly Deno?: { readonly permissions: { readonly querySync: (permission: object) => { readonly state: string } } }
}

const readHostName = (runtime: Runtime): string | undefined => {
  // Deno would stop the program to ask its user.
  const permission = runtime.Deno?.permissions.querySync({ name: "sys", kind: "hostname" }).state ?? "granted"
  return permission === "granted" ? runtime.process?.getBuiltinModule?.("node:os")?.hostname() : undefined
}

/** Each field is undefined if the runtime does not reveal it. */
export const identifyProcess = (): { readonly host: string | undefined; readonly pid: number | undefined } => {
  const runtime = globalThis as Runtime
  return { host: Result.getOrUndefined(Result.try(() => readHostName(runtime))), pid: runtime.process?.pid }
}

const asyncHooks = (globalThis as Runtime).process?.getBuiltinModule?.("node:async_hooks")

/** Lets a function see the present content of every `AsyncLocalStorage`, whichever fiber calls it later. */
export const bindToCaller = <From, To>(f: (from: From) => To): (from: From) => To => {
  if (asyncHooks === undefined) return f
  const resource = new asyncHooks.AsyncResource("distkv")
  return (from) => resource.runInAsyncScope(() => f(from))
}

/** The SHA-256 of a text's UTF-16, in base64url. */
export const hashUtf16 = (text: string): string =>
  (globalThis as Runtime).process!.getBuiltinModule!("node:crypto")!
    .createHash("sha256").update(text, "utf16le").digest("base64url")
