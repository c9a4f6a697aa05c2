/** The two kinds of health checks. */
import { readOutput } from "@distkv/harness"
import type { Probe } from "./Deployment.ts"
import { enter } from "./Sandbox.ts"

/** Runs a command in the replica's sandbox. */
export const probeByCommand = (command: ReadonlyArray<string>): Probe => (sandbox) =>
  readOutput(enter(sandbox, command), { timeout: 30_000, killSignal: "SIGKILL" })

/** Sends a request from a namespace. Like a kubelet, it accepts any certificate. */
export const probeByRequest = (namespace: string, makeUrl: (address: string) => string): Probe => (_, address) =>
  readOutput([
    "ip",
    ...["netns", "exec", namespace, "curl", "--silent", "--show-error", "--fail-with-body", "--insecure"],
    ...["--noproxy", "*", "--max-time", "5", makeUrl(address)]
  ])
