/**
 * The command of `distkv run`. With "stay", it never ends. Otherwise it prints its arguments, and ends: after "fail"
 * with status 7. It leaves a child behind, which counts in Redis once the file `finish` exists.
 */
import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { connect } from "node:net"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"

const args = process.argv.slice(2)
if (args[0] === "stay") {
  console.log(`staying as ${process.pid}.`)
  await sleep(600_000)
} else if (args[0] === "child") {
  for (let waits = 0; waits < 3000 && !existsSync("finish"); waits++) await sleep(200)
  const { password, port } = new URL(process.env.REDIS_URL)
  const socket = connect(Number(port), "127.0.0.1")
  socket.write(`AUTH ${password}\r\nINCR n\r\nQUIT\r\n`)
  console.log("counted", (await text(socket)).split("\r\n")[1])
} else {
  console.log(JSON.stringify(args))
  spawn(process.execPath, [import.meta.filename, "child"], { detached: true, stdio: "inherit" }).unref()
  process.exitCode = args[0] === "fail" ? 7 : 0
}
