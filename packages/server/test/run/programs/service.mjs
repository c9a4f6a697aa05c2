// A service that reports each signal, and outlives it. Once the file NAME.finish exists, it counts in Redis, and ends.
// Arguments: NAME, the exit status, and the names of the workers that it starts.
import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { call } from "./redis.mjs"

const [name = "service", status = "0", ...workers] = process.argv.slice(2)
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2", "SIGTSTP"]) {
  process.on(signal, () => console.log(name, "got", signal))
}
for (const worker of workers) spawn(process.execPath, [import.meta.filename, worker], { stdio: "inherit" })
console.log(name, "runs as", process.pid)
// The folder of a test that has ended is gone.
while (!existsSync(`${name}.finish`)) {
  if (!existsSync("service.mjs")) process.exit(1)
  await sleep(20)
}
console.log(name, "counted", await call("INCR count"))
process.exit(Number(status))
