/**
 * The timeouts of a dial. The next attempt, or an attempt to reach another node, starts only after the dial has failed.
 */
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect } from "effect"
import { spawn } from "node:child_process"
import { connect, createServer } from "node:net"
import { dial } from "../src/links/Dialer.ts"
import { listenOn, makeKey } from "./support/raw.ts"

const long = 60_000

const unexpectedly = () => assert.fail("no host was reached")

/** The reason why a dial to this port fails. `found` is called if a host answers. */
const failureOf = Effect.fnUntraced(function*(
  port: number,
  connectTimeoutMs: number,
  timeoutMs: number,
  found: (source: string) => void = unexpectedly,
  extendForMs: number = 0
) {
  const reason = yield* Deferred.make<string>()
  const unexpected = (what: string) => () => void Deferred.doneUnsafe(reason, Effect.succeed(what))
  yield* Effect.acquireRelease(
    Effect.sync(() =>
      dial({
        target: { host: "127.0.0.1", port },
        privateKey: makeKey().pem,
        ownLine: "n1",
        purpose: "link",
        connectTimeoutMs,
        timeoutMs,
        extendForMs,
        verify: () => "no key is trusted",
        events: {
          hello: () => assert.fail("no host was reached"),
          judge: () => assert.fail("no host was reached"),
          established: unexpected("established"),
          message: unexpected("message"),
          malformed: unexpected("malformed"),
          refused: unexpected("refused"),
          closed: unexpected("closed")
        },
        found,
        connected: unexpected("connected"),
        failed: (why) => void Deferred.doneUnsafe(reason, Effect.succeed(why))
      })
    ),
    (giveUp) => Effect.sync(giveUp)
  )
  return yield* Deferred.await(reason)
})

/**
 * A port that loses the first packets of a connection, as in a partition. Its process is suspended, and its queue of
 * pending connections is full.
 */
const unresponsivePort = Effect.gen(function*() {
  const program = "const s=require('net').createServer(c=>c.on('error',()=>{}));" +
    "s.listen({port:0,host:'127.0.0.1',backlog:1},()=>console.log(s.address().port))"
  const child = yield* Effect.acquireRelease(
    Effect.sync(() => spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] })),
    (one) => Effect.sync(() => void one.kill("SIGKILL"))
  )
  const port = yield* Effect.callback<number>((resume) => {
    child.stdout.once("data", (text) => resume(Effect.succeed(Number(text))))
  })
  child.kill("SIGSTOP")
  // The queue holds a few connections. The first one beyond that gets no answer.
  for (let waiting = 0; waiting < 50; waiting++) {
    const isTaken = yield* Effect.callback<boolean>((resume) => {
      const socket = connect({ port, host: "127.0.0.1" })
      socket.on("error", () => {})
      socket.once("connect", () => resume(Effect.succeed(true)))
      socket.setTimeout(500, () => resume(Effect.succeed(false)))
      child.once("exit", () => socket.destroy())
    })
    if (!isTaken) return port
  }
  return yield* Effect.die("the queue never fills")
})

describe("a dial", () => {
  // scenario: P14
  // fails-with: waits-long-for-the-first-packet
  it.live("whose first packet is lost fails after the shorter connect timeout", () =>
    Effect.gen(function*() {
      const port = yield* unresponsivePort
      assert.strictEqual(yield* failureOf(port, 250, long), "it did not answer within 250 ms")
    }), 30_000)

  it.live("that is accepted but gets no data fails after the handshake timeout", () =>
    Effect.gen(function*() {
      const server = yield* Effect.acquireRelease(
        Effect.callback<ReturnType<typeof createServer>>((resume) => {
          const one = createServer((socket) => void socket.on("error", () => {}))
          one.listen({ port: 0, host: "127.0.0.1" }, () => resume(Effect.succeed(one)))
        }),
        (one) => Effect.sync(() => void one.close())
      )
      const address = server.address()
      if (address === null || typeof address === "string") return yield* Effect.die("it has no port")
      const found: Array<string> = []
      const reason = yield* failureOf(address.port, long, 250, (source) => void found.push(source))
      assert.strictEqual(reason, "it did not answer within 250 ms")
      assert.deepStrictEqual(found, ["127.0.0.1"])
    }), 30_000)

  // fails-with: gives-up-a-slow-handshake
  it.live("waits for the whole timeout after each answer of a slow host", () =>
    Effect.gen(function*() {
      let answeredAt = Infinity
      const server = createServer((socket) => {
        socket.on("error", () => {})
        setTimeout(() => {
          answeredAt = performance.now()
          socket.write("SSH-2.0-x\r\n")
        }, 500)
      })
      const port = yield* Effect.acquireRelease(listenOn(server), () => Effect.sync(() => void server.close()))
      assert.strictEqual(yield* failureOf(port, long, 4000, () => undefined, long), "it did not answer within 4000 ms")
      assert.isAbove(performance.now() - answeredAt, 3900)
    }), 30_000)

  // fails-with: extends-a-handshake-for-ever
  it.live("to a host that trickles bytes fails in the end", () =>
    Effect.gen(function*() {
      const server = createServer((socket) => {
        const timer = setInterval(() => socket.write("x"), 50)
        socket.on("error", () => {}).on("close", () => clearInterval(timer))
      })
      const port = yield* Effect.acquireRelease(listenOn(server), () => Effect.sync(() => void server.close()))
      assert.strictEqual(yield* failureOf(port, long, 500, () => undefined, 200), "it did not answer within 500 ms")
    }), 30_000)

  it.live("to a host that never stops sending fails", () =>
    Effect.gen(function*() {
      // Ignore messages before the key exchange.
      const nothing = Buffer.from([0, 0, 0, 12, 6, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])
      const server = createServer((socket) => {
        socket.on("error", () => {})
        socket.write("SSH-2.0-x\r\n")
        socket.write(Buffer.concat(Array.from({ length: 10_000 }, () => nothing)))
      })
      const port = yield* Effect.acquireRelease(listenOn(server), () => Effect.sync(() => void server.close()))
      const found = () => undefined
      assert.strictEqual(yield* failureOf(port, long, long, found), "it sent more data than a handshake needs")
    }), 30_000)

  it.live("to a closed port fails immediately", () =>
    Effect.gen(function*() {
      const port = yield* Effect.callback<number>((resume) => {
        const one = createServer()
        one.listen({ port: 0, host: "127.0.0.1" }, () => {
          const address = one.address()
          one.close(() => resume(Effect.succeed(typeof address === "object" && address !== null ? address.port : 0)))
        })
      })
      assert.include(yield* failureOf(port, long, long), "ECONNREFUSED")
    }), 30_000)
})
