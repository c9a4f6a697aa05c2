/** The cryptography that ssh2 can use in this process. Only its internal modules report that. */
import { createRequire } from "node:module"

const load = createRequire(import.meta.url)

const exportsTrue = (module: string, name: string): boolean => {
  const found: unknown = load(`ssh2/lib/protocol/${module}`)
  return typeof found === "object" && found !== null && Reflect.get(found, name) === true
}

/**
 * ssh2 encrypts in its native addon if that was built. JavaScript needs several times as much processor time per
 * packet. Both speak the same protocol.
 */
export const encryption: "native" | "JavaScript" = exportsTrue("crypto.js", "bindingAvailable")
  ? "native"
  : "JavaScript"

/** True if Node has ML-KEM, as it does from version 24.7 on. */
export const hasPostQuantumExchange: boolean = exportsTrue("constants.js", "mlkem768x25519Supported")

/** The version of the ssh2 that runs. An override of a package manager can change it. */
export const ssh2Version: string = load("ssh2/package.json").version
