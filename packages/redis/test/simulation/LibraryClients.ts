/** Clients with the habits of real libraries. Each function plays one connection, and calls `done` at its end. */
import { isDeepStrictEqual } from "node:util"
import type { MessageHistory } from "./MessageHistory.ts"
import { isError, type Stage } from "./Programs.ts"
import type { Plain } from "./RedisCluster.ts"

/** A connection on which any number of callers wait for their replies. */
export interface Session {
  readonly id: string
  /** No other connection has it. */
  readonly name: string
  readonly messages: MessageHistory
  readonly call: (request: string, then: (reply: Plain) => void) => void
  /** Goes on after a random pause with this mean. */
  readonly pause: (meanMs: number, then: () => void) => void
  /** Ends the input, and begins the next connection. */
  readonly done: () => void
}

export type Habit = (stage: Stage, session: Session) => void

/** It is read several times in one reply, which is then large, while the images stay small. */
export const page: string = "p".repeat(500)
const pagesPerRead = 9

/** Sends each part of its greeting after the reply to the one before, as the clients of Python, PHP and Ruby do. */
export const greetStepByStep: Habit = ({ expect, random }, { call, done, name, pause }) => {
  const [database, protocol] = [random.int(1, 15), random.int(2, 3)]
  const steps = [...random.shuffle([`SELECT ${database}`, `CLIENT SETNAME ${name}`, `HELLO ${protocol}`])]
  const check = (info: Plain): void => {
    const isRight = new RegExp(`name=${name} .* db=${database} .* resp=${protocol}`).test(info as string)
    expect(
      "I213",
      isRight || isError(info),
      `${name} has chosen ${database} and ${protocol}, but has ${info as string}`
    )
    done()
  }
  const next = (): void => call(steps.pop()!, () => steps.length > 0 ? pause(30, next) : call("CLIENT INFO", check))
  next()
}

/** Closes its connection if a write takes too long. */
export const timeOut: Habit = ({ cluster, random }, { call, done, id, name, pause }) => {
  const [host, watch] = [cluster.sim.node(id).host!, cluster.watches.get(id)!]
  const write = (count: number): void => {
    const token = `<${name}:${count}>`
    let isAnswered = false
    call(`SET timed ${token}`, () => {
      isAnswered = true
      pause(400, () => write(count + 1))
    })
    const giveUp = (): void => {
      if (isAnswered) return
      done()
      watch.banned.push(token)
    }
    host.arrive(() => host.after(random.pick([150, 1000]), giveUp))
  }
  call("SELECT 5", () => write(1))
}

/**
 * Several callers read a large value and a counter, and raise the counter. So each reply follows from the earlier ones.
 */
export const shareConnection: Habit = ({ expect }, { call, name, pause }) => {
  const pages = Array.from({ length: pagesPerRead }, () => page)
  let [count, busy] = [0, 0]
  const serveRequest = (): void =>
    call(`MGET ${name}${" page".repeat(pagesPerRead)}`, (values) => {
      const isRight = isDeepStrictEqual(values, [count === 0 ? null : String(count), ...pages])
      expect("I214", isRight || isError(values), `${name} is ${count}, but was read as ${JSON.stringify(values)}`)
      call(`INCR ${name}`, (sum) => {
        expect("I161", isError(sum) || sum === ++count, `${name} is ${count}, but has become ${JSON.stringify(sum)}`)
        if (--busy === 0) pause(1500, serveBurst)
      })
    })
  const serveBurst = (): void => {
    for (; busy < 4; busy++) pause(5, serveRequest)
  }
  call("SELECT 5", serveBurst)
}

/** Publishes without waiting for the replies, up to ten at a time. */
export const publishNumbers: Habit = (_, { call, messages, name, pause }) => {
  let [sent, answered] = [0, 0]
  const publish = (): void => {
    if (sent - answered < 10) {
      const text = `${name}:${++sent}`
      const acknowledge = messages.begin(text, "numbered")
      call(`PUBLISH numbered ${text}`, (reply) => {
        answered++
        if (!isError(reply)) acknowledge()
      })
    }
    pause(100, publish)
  }
  publish()
}
