/** Short commands of the system, such as `ip` and `mount`. */
import { execFileSync } from "node:child_process"

/** Runs a command and returns its output. Throws with its error output if it fails. */
export const system = (command: string, ...args: ReadonlyArray<string>): string =>
  execFileSync(command, args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] })
