/** Feeds a call from the body of its request: one JSON object, or for a stream any number, as they arrive. */
import { Cause } from "effect"
import { allowEndlessBody } from "../../http/protocol/BrokenRequest.ts"
import { readBody, refuseDeclared } from "../../http/protocol/RequestBody.ts"
import { type Exchange, slowRequest } from "../calls/Exchange.ts"
import { Status, statuses } from "../calls/Status.ts"
import type { MessageName } from "../wire/Messages.ts"
import { cutShort, JsonObjects } from "./JsonObjects.ts"
import type { JsonRequest } from "./JsonRequest.ts"
import type { JsonWire } from "./JsonWire.ts"
import { parseRequest } from "./ParseRequest.ts"

/** Base64 takes a third more, and the names of fields take some. */
const findLimit = ({ node }: Exchange): number => 2 * node.limits.maxMessageBytes

const pass = (call: Exchange, name: MessageName, text: string | Status): void => {
  const message = text instanceof Status ? text : parseRequest(name, text)
  if (message instanceof Status) call.fail(message)
  else call.push(message)
}

const runInSlice = (call: Exchange, work: () => void): void =>
  call.ticket.account.slices.run(() => {
    try {
      if (!call.isOver) work()
    } catch (thrown) {
      call.failCause(Cause.die(thrown))
    }
  })

/** As in etcd, an empty body is an empty request, and all after the first object is ignored. */
export const feedOnce = (call: Exchange, name: MessageName, http: JsonRequest): void => {
  const { request, ticket } = http
  const tooLarge = refuseDeclared(request, findLimit(call))
  if (tooLarge !== undefined) return call.fail(tooLarge)
  http.askForBody()
  const parse = (body: Buffer): void => {
    const objects = new JsonObjects()
    objects.add(body)
    ticket.give("bodyBytes")
    pass(call, name, objects.take() ?? (objects.size === 0 ? "{}" : cutShort))
  }
  const onBody = (body: Buffer): void => runInSlice(call, () => parse(body))
  const abandon = readBody(request, findLimit(call), ticket, onBody, (failure) => call.fail(failure))
  call.onEnd(() => {
    abandon()
    ticket.give("bodyBytes")
  })
}

/** The socket is never paused, since Node would then keep each chunk as an object. A client far ahead is refused. */
export const feedStream = (call: Exchange, name: MessageName, http: JsonRequest, wire: JsonWire): void => {
  const { request, response, ticket } = http
  const { requestTimeoutMs } = call.node.limits
  const objects = new JsonObjects()
  let isScheduled = false
  let timer: NodeJS.Timeout | undefined
  const count = (): void => {
    ticket.give("bodyBytes")
    const excess = wire.isPaused ? statuses.tooManyRequests : statuses.tooLarge
    const refusal = objects.size > findLimit(call) ? excess : ticket.take("bodyBytes", objects.held)
    if (refusal !== null) call.fail(refusal)
  }
  const read = (): void => {
    isScheduled = false
    // After this many, the other calls have their turn.
    for (let left = 64; left > 0 && !call.isOver && !wire.isPaused; left--) {
      const text = objects.take()
      if (text === null) return awaitMore()
      clearTimeout(timer)
      timer = undefined
      pass(call, name, text)
    }
    if (!wire.isPaused) queueMicrotask(schedule)
  }
  const awaitMore = (): void => {
    count()
    if (request.readableEnded) return objects.size === 0 ? call.finish() : call.fail(cutShort)
    if (objects.size === 0 || requestTimeoutMs === Infinity || call.isOver) return
    timer ??= setTimeout(() => call.fail(slowRequest), requestTimeoutMs)
  }
  const schedule = wire.onResume = (): void => {
    if (isScheduled || call.isOver) return
    isScheduled = true
    runInSlice(call, read)
  }
  const add = (chunk: Buffer): void => {
    objects.add(chunk)
    count()
    schedule()
  }
  allowEndlessBody(response)
  http.askForBody()
  request.on("data", add).on("end", schedule)
  call.onEnd(() => {
    request.off("data", add)
    clearTimeout(timer)
    objects.clear()
    ticket.give("bodyBytes")
  })
}
