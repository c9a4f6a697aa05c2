/** The limits of a replica's connections. The test sets the time, and plays the sockets and the owner. */
import { Effect, References } from "effect"
import { assert, it } from "vitest"
import { Forwarder } from "../../src/connections/Forwarder.ts"
import { Channels } from "../../src/forwarding/Channels.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"

const permit = { isAnonymous: false, isValid: () => true, admit: () => true }

const runSilently = (effect: Effect.Effect<void>): void =>
  Effect.runSync(Effect.provideService(effect, References.MinimumLogLevel, "None"))

const begin = (fork = runSilently) => {
  let now = 0
  const forwarder = new Forwarder(new Channels(), 1, {
    budget: largestBudget,
    fork,
    now: () => now,
    outageTimeoutMs: 30_000
  })
  const connect = (isLoggedIn = true) => {
    const socket = { isClosed: false, isPaused: false, unread: [] as Array<() => void> }
    const connection = forwarder.accept({
      addresses: {},
      logIn: () => Effect.succeed(isLoggedIn ? permit : "refused"),
      write: (_, written) => {
        socket.unread.push(written)
        return false
      },
      setPaused: (isPaused) => void (socket.isPaused = isPaused),
      end: () => {},
      destroy: () => void (socket.isClosed = true)
    })
    return Object.assign(socket, {
      connection,
      send: (text: string) => connection!.receive(Buffer.from(text)),
      answer: (bytes: number) =>
        connection!.takeOutput({ _tag: "Output", id: 0, answered: 1, texts: ["v".repeat(bytes)] })
    })
  }
  const wait = (ms: number): void => {
    now += ms
    forwarder.checkLimits(null)
  }
  return { connect, wait }
}

const listClosed = (clients: ReadonlyArray<{ readonly isClosed: boolean }>): Array<number> =>
  clients.flatMap(({ isClosed }, i) => isClosed ? [i] : [])

it("a connection beyond 10,000 is refused until another one has ended", () => {
  const { connect } = begin()
  const clients = Array.from({ length: 10_000 }, () => connect())
  assert.isNull(connect().connection)
  clients.at(-1)!.connection!.destroy()
  assert.isNotNull(connect().connection)
})

it("the newest 1,000 connections get ten seconds to log in", () => {
  const { connect, wait } = begin()
  const clients = [connect(), ...Array.from({ length: 1002 }, () => connect(false))]
  wait(10_000)
  assert.deepStrictEqual(listClosed(clients), [1, 2])
  clients[3]!.send("AUTH wrong\r\n")
  wait(1)
  assert.deepStrictEqual([clients[0]!.isClosed, listClosed(clients).length], [false, 1002])
})

it("before its login, a client gets its next error only when it has read the last", () => {
  const client = begin().connect(false)
  client.send("PING\r\n".repeat(100))
  assert.deepStrictEqual([client.unread.length, client.isPaused], [1, true])
  client.unread[0]!()
  assert.lengthOf(client.unread, 2)
})

it("a client that sends logins faster than they are checked is not read on", () => {
  const checks: Array<Effect.Effect<void>> = []
  const client = begin((check) => void checks.push(check)).connect(false)
  assert.isFalse(client.isPaused)
  client.send("AUTH wrong\r\n".repeat(10_000))
  for (let i = 0; i < 5; i++) {
    Effect.runSync(checks.shift()!)
    client.unread.shift()?.()
    assert.deepStrictEqual([checks.length, client.isPaused], [1, true])
  }
})

it.for([[1024, 1], [32, MiB / 32]])("a pipeline waits behind %i unanswered requests of %i bytes", ([count, bytes]) => {
  const [client, request] = [begin().connect(), `ECHO ${"v".repeat(bytes!)}\r\n`]
  client.send(request.repeat(count!))
  assert.isFalse(client.isPaused)
  client.send(request)
  assert.isTrue(client.isPaused)
  client.answer(1)
  assert.isFalse(client.isPaused)
})

it("a client with 32 MiB of output is closed once it has read nothing for a minute", () => {
  const { connect, wait } = begin()
  const clients = [connect(), connect(), connect()] as const
  const [stalled, slow, below] = clients
  stalled.answer(32 * MiB)
  for (const bytes of [1, 32 * MiB]) slow.answer(bytes)
  below.answer(32 * MiB - 1)
  wait(60_000)
  assert.isEmpty(listClosed(clients))
  slow.unread[0]!()
  wait(1)
  assert.deepStrictEqual(listClosed(clients), [0])
})

it("beyond 384 MiB of unfinished input and unread output, only the clients with the most are closed", () => {
  const { connect, wait } = begin()
  const chunk = Buffer.alloc(MiB)
  const clients = [50, 60, 50, 50, 59, 50, 50].map((size) => {
    const client = connect()
    client.send(`*2\r\n$4\r\nECHO\r\n$${64 * MiB}\r\n`)
    for (let i = 0; i < size; i++) client.connection!.receive(chunk)
    return client
  })
  wait(1)
  assert.isEmpty(listClosed(clients))
  for (let i = 0; i < 3; i++) connect().answer(30 * MiB)
  wait(1998)
  assert.isEmpty(listClosed(clients))
  wait(1)
  assert.deepStrictEqual(listClosed(clients), [1, 4])
})
