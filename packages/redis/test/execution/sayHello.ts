/** The first message of a replica that a test plays. */
import type { Hello } from "../../src/forwarding/Messages.ts"
import { MiB } from "../../src/protocol/Limits.ts"

export const sayHello = (run: string): Hello => ({
  _tag: "Hello",
  run,
  isRegistered: false,
  outageTimeoutMs: 1000,
  clientBytes: 384 * MiB,
  keepsSubscribers: false,
  delivered: []
})
