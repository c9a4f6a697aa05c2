/** The only file of core that looks at its process, for the default of `LockHolder`. Simulations provide their own. */
import { Result } from "effect"

/** The parts of Node, Bun and Deno that are used. A browser has none of them. */
interface Runtime {
  readonly process?: {
    readonly pid?: number
    readonly getBuiltinModule?: (name: "node:os") => { readonly hostname: () => string } | undefined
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
