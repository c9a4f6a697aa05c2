/** Node's modules, without an import: bundles for browsers and edge runtimes must contain none. */

const runtime: Partial<Pick<typeof globalThis, "process">> & { navigator?: { userAgent?: string } } = globalThis

/** True on Node, Bun and Deno. Cloudflare's workers have modules of the same names, which open no sockets. */
export const hasBuiltins: boolean = runtime.process?.versions?.node !== undefined &&
  typeof runtime.process.getBuiltinModule === "function" && runtime.navigator?.userAgent !== "Cloudflare-Workers"

/** Only to be called if `hasBuiltins`. */
export const builtin: typeof process.getBuiltinModule = (id: string) => process.getBuiltinModule(id) as never
