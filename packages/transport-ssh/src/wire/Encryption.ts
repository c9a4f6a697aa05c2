/** Tells which of ssh2's implementations encrypts: its native addon if that was built, otherwise JavaScript. */
import { createRequire } from "node:module"

const load = createRequire(import.meta.url)
// ssh2 has no public way to check for the addon; this internal module exports the result.
const found: unknown = load("ssh2/lib/protocol/crypto.js")

/** JavaScript needs several times as much processor time per packet. Both speak the same protocol. */
export const encryption: "native" | "JavaScript" =
  typeof found === "object" && found !== null && "bindingAvailable" in found && found.bindingAvailable === true
    ? "native"
    : "JavaScript"
