/** Tries the limits of HTTP just below and above, then fills them all at once, on a node with capped memory. */
import { parseHostPort } from "@distkv/core/internal"
import { end, isAlive, pidOf, system } from "@distkv/harness"
import { SshTunnels } from "@distkv/transport-ssh"
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import * as net from "node:net"
import { resolve } from "node:path"
import type { Duplex } from "node:stream"
import { setTimeout as sleep } from "node:timers/promises"
import * as tls from "node:tls"
import { parsePositive, readOptions } from "../run/Options.ts"
import { info } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { Checks } from "./Checks.ts"
import { issue, makeAuthority, makeKey, startNode, workIn } from "./Setup.ts"

const help = `npm run chaos -- limits [--memory MiB] [--dir DIR] [--keep]
Tries the limits of plain, TLS and tunnelled connections on loopback. The node cannot allocate more than --memory
(default: 640). It needs Linux, prlimit and OpenSSL 3.`

const MiB = 1024 * 1024
const connections = 1000
const limitFlags =
  "--http-headers-timeout 5s --http-request-timeout 8s --http-idle-timeout 6s --http-write-timeout 5s " +
  `--http-max-connections ${connections} --http-body-memory 32MiB --http-reply-memory 32MiB`

const value = Buffer.alloc(MiB)
const head = (line: string, more = ""): string => `${line} HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`
const put = (key: string, bytes: number): string => head(`PUT /v1/kv/${key}`, `Content-Length: ${bytes}\r\n`)
const livez = head("GET /livez")
const large = head("GET /v1/kv/large")

type Dial = () => Promise<Duplex>

/** The status of the next reply, or `closed`. */
const statusOf = (socket: Duplex): Promise<string> =>
  new Promise((done) => {
    if (socket.destroyed) done("closed")
    socket.once("close", () => done("closed")).on("data", (piece: Buffer) => {
      if (piece.toString("latin1", 0, 5) === "HTTP/") done(piece.toString("latin1", 9, 12))
    })
  })

/** Sends the parts of a request; a number is a pause in seconds. */
const ask = async (socket: Duplex, ...parts: ReadonlyArray<string | Buffer | number>): Promise<string> => {
  const status = statusOf(socket)
  for (const part of parts) {
    if (typeof part === "number") await sleep(part * 1000)
    else socket.write(part)
  }
  return status
}

const afterIdling = async (socket: Duplex, seconds: number): Promise<string> => {
  await ask(socket, livez)
  return ask(socket, seconds, livez)
}

/** Asks for more than the buffers on the way hold, but less than its share, and begins to read after a pause. */
const readLate = async (socket: Duplex, seconds: number): Promise<string> => {
  socket.write(large.repeat(13))
  await sleep(seconds * 1000)
  let bytes = 0
  return new Promise((done) => {
    if (socket.destroyed) done("closed")
    socket.on("close", () => done("closed")).on(
      "data",
      ({ length }: Buffer) => (bytes += length) > 13 * MiB && done("200")
    )
  })
}

const headOf = (bytes: number): string =>
  head("GET /livez", `X: ${"x".repeat(bytes - "/livezHostlocalhostX".length)}\r\n`)

const tryEdges = async (dial: Dial, checks: Checks): Promise<void> => {
  const attempt = async (step: string, expected: RegExp, use: (socket: Duplex) => Promise<string>) => {
    const socket = await dial()
    checks.expect(step, await use(socket), expected)
    socket.destroy()
  }
  await attempt("a value of 1 MiB", /200/, (socket) => ask(socket, put("large", MiB), value))
  await attempt("one byte more", /413/, (socket) => ask(socket, put("large", MiB + 1), value, "x"))
  await attempt("headers of 16,383 bytes", /200/, (socket) => ask(socket, headOf(16_383)))
  await attempt("one byte more", /431/, (socket) => ask(socket, headOf(16_384)))
  // Node checks these times once a second.
  await Promise.all([
    attempt("headers in 4.5 of 5 s", /200/, (socket) => ask(socket, "G", 4.5, livez.slice(1))),
    attempt("headers in 6.5 of 5 s", /408/, (socket) => ask(socket, "G", 3, "E", 3.5, livez.slice(2))),
    attempt("a body in 7.5 of 8 s", /200/, (socket) => ask(socket, put("k", 1), 7.5, "x")),
    attempt("a body in 9.5 of 8 s", /408/, (socket) => ask(socket, put("k", 2), 5, "x", 4.5, "x")),
    attempt("idle for 5.5 of 6 s", /200/, (socket) => afterIdling(socket, 5.5)),
    attempt("idle for 7.5 of 6 s", /closed/, (socket) => afterIdling(socket, 7.5)),
    attempt("replies read after 4.5 of 5 s", /200/, (socket) => readLate(socket, 4.5))
  ])
  await attempt("replies read after 6.5 of 5 s", /closed/, (socket) => readLate(socket, 6.5))
}

/** Opens all connections. Most then send a body that never ends; the others pile up replies and requests. */
const fill = async (dial: Dial, checks: Checks): Promise<void> => {
  const sockets: Array<Duplex> = []
  const keeping = setInterval(() => sockets.forEach((socket) => socket.write(livez)), 2500)
  while (sockets.length <= connections) {
    const socket = await dial()
    if (await ask(socket, livez) !== "200") break
    sockets.push(socket)
  }
  clearInterval(keeping)
  checks.expect("connections before one is refused", String(sockets.length), new RegExp(`^${connections}$`))
  sockets.forEach((socket, i) => {
    if (i % 20 === 0) return void socket.pause().write(large.repeat(100))
    if (i % 20 === 1) return void socket.write(head("GET /v1/watch?key=w") + livez.repeat(2000))
    socket.write(put("k", MiB))
    socket.write(value.subarray(1))
  })
  await sleep(12_000)
  for (const socket of sockets) socket.destroy()
  await sleep(1000)
  checks.expect(
    "a write after 900 unfinished bodies, 5,000 unread values and 100,000 pipelined requests",
    await ask(await dial(), put("k", MiB), value),
    /200/
  )
}

/** A figure of the kernel about a process, in MiB. */
const memoryOf = (child: ChildProcess, name: string): number => {
  const status = readFileSync(`/proc/${pidOf(child)}/status`, "utf8")
  return Math.round(Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)?.[1]) / 1024)
}

export const limits = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = readOptions(args, { memory: { type: "string", default: "640" } }, help)
  if (options === undefined) return
  const memory = parsePositive(options.memory, "memory")
  removeLeftovers(options.dir)
  workIn(makeDirectory(resolve(options.dir), () => options.keep))
  // V8 sizes its heap by the memory of the machine or container, and does not see this cap.
  process.env["NODE_OPTIONS"] = `--max-old-space-size=${Math.ceil(memory * 0.4)} --max-semi-space-size=16`
  makeAuthority()
  const secureContext = tls.createSecureContext({ ca: readFileSync("ca.crt") })
  const client = makeKey("client")
  const checks = new Checks()
  for (const way of ["plain", "tls", "ssh"]) {
    console.log(`\n${way}, in ${memory} MiB`)
    const ssh = Effect.runSync(SshTunnels.make({ keyFile: client.file, hostKeys: [makeKey(way).fingerprint] }))
    writeFileSync(`${way}/authorized.clients`, `role="write" ${client.line}\n`)
    const flags = `--bootstrap --raft 127.0.0.1:0 --http 127.0.0.1:0 ${limitFlags}`
    const { child, http, raft } = await startNode(
      way,
      way === "tls" ? `${flags} ${issue(way, "127.0.0.1")}` : flags
    )
    // The kernel also counts what V8 has only reserved, which is more than 500 MiB.
    const reserved = memoryOf(child, "VmData") - memoryOf(child, "VmRSS")
    system("prlimit", `--pid=${pidOf(child)}`, `--data=${Math.ceil(reserved + memory) * MiB}`)
    const to = { host: "127.0.0.1", port: Number(new URL(http).port), secureContext }
    const dial: Dial = async () => {
      const socket = way === "ssh"
        ? await ssh.open(parseHostPort(raft)!) as Duplex
        : way === "tls"
        ? tls.connect(to)
        : net.connect(to)
      // A reset shows as `closed`.
      return socket.on("error", () => socket.destroy())
    }
    await tryEdges(dial, checks)
    await fill(dial, checks)
    if (!isAlive(child)) throw new Error(`the node has ended:\n${readFileSync(`${way}.log`, "utf8")}`)
    checks.figures.push(info(`${way}: peak resident memory`, memoryOf(child, "VmHWM"), "MiB"))
    await end(child, "SIGTERM")
  }
  checks.conclude("limits")
}
