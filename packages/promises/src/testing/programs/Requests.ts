/** `app.fetch`. Node's HTTP client writes the request, and the program's server parses it. */
import { demand, findDecodeFailures, isOutage } from "@distkv/simulator/internal/explore"
import { Cause, Exit, Predicate } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { type IncomingMessage, request as sendRequest } from "node:http"
import type { Server } from "node:net"
import { type Duplex, Readable } from "node:stream"
import type { Fork } from "../../running/Task.ts"
import type { App } from "../App.ts"
import { type Program, runOutside } from "./Current.ts"
import { connectTo, speaksHttp } from "./Servers.ts"

/** The `DecodeFailed` errors within the current request. A framework catches them, and answers 500. */
const decodeFailures = new AsyncLocalStorage<Array<unknown>>()

export const noteDecodeFailures = (fork: Fork): Fork => (effect) => {
  const failures = decodeFailures.getStore()
  const fiber = fork(effect)
  if (failures === undefined) return fiber
  fiber.addObserver((exit) => {
    if (Exit.isSuccess(exit)) return
    // The program went on after the earlier errors, and the outage explains its answer.
    if (isOutage(Cause.squash(exit.cause))) failures.length = 0
    failures.push(...findDecodeFailures(exit.cause))
  })
  return fiber
}

/** A program that opens its store in an async function listens after its entry file has run. Faults delay that. */
const listenMs = 240_000

const failToFetch = (cause: unknown): TypeError => new TypeError("fetch failed", { cause })

const awaitListening = ({ listening }: Program): Promise<void> =>
  new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error("no HTTP/1.1 server of the program listens; app.module has its exports"))
    const timer = setTimeout(fail, listenMs)
    void listening.promise.then(() => resolve(clearTimeout(timer)))
  })

const findServer = ({ servers }: Program, { port }: URL): Server | undefined =>
  [...servers].find(([server, own]) => server.listening && speaksHttp(server) && [`${own}`, ""].includes(port))?.[0]

const exchange = (
  socket: Duplex,
  request: Request,
  body: Buffer | undefined,
  signal: AbortSignal | undefined
): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { host, pathname, search } = new URL(request.url)
    const length = body === undefined ? {} : { "content-length": body.length }
    const headers = { host, accept: "*/*", ...Object.fromEntries(request.headers), ...length }
    const options = { method: request.method, path: pathname + search, headers, signal }
    sendRequest({ ...options, createConnection: () => socket }, resolve)
      .on("error", (error) => reject(signal?.aborted ? signal.reason : failToFetch(error))).end(body)
  })

/** A body without a length may never end, as with server-sent events. So it stays a stream. */
const readBody = async (answer: IncomingMessage): Promise<ConstructorParameters<typeof Response>[0]> => {
  const isEmpty = [204, 205, 304].includes(answer.statusCode!)
  if (!isEmpty && answer.headers["content-length"] === undefined) return Readable.toWeb(answer) as ReadableStream
  const chunks: Array<Buffer> = []
  await new Promise((resolve, reject) => {
    answer.on("data", (chunk) => chunks.push(chunk)).on("end", resolve).on(
      "error",
      (error) => reject(failToFetch(error))
    )
  })
  return isEmpty ? null : Buffer.concat(chunks)
}

/** The text of an error page, without its markup and its stack. */
const summarize = (page: string): string =>
  page.replace(/<head>.*<\/head>|(<br>|\n)(\s|&nbsp;)+at .*|<[^>]*>/gs, "").trim().slice(0, 300)

/** Node's own classes, as they are before a program such as Hono's server replaces them. */
let classes: Pick<typeof globalThis, "Request" | "Response"> | undefined

export const makeFetch = (program: Program): App["fetch"] => {
  const native = classes ??= runOutside(() => ({ Request, Response }))
  return async (input, init) => {
    const isRequest = Predicate.hasProperty(input, "url")
    demand(isRequest || typeof input === "string" || Predicate.hasProperty(input, "href"), "app.fetch needs a path")
    const request = new native.Request(isRequest ? input : new URL(input, "http://localhost"), init)
    const url = new URL(request.url)
    const body = request.body === null ? undefined : Buffer.from(await request.arrayBuffer())
    if (program.servers.size === 0) await awaitListening(program)
    const server = findServer(program, url)
    if (server === undefined) throw new Error(`no HTTP/1.1 server of the program listens at ${url.origin}`)
    const failures: Array<unknown> = []
    const socket = decodeFailures.run(failures, connectTo, program, server)
    const signal = init?.signal ?? (isRequest ? input.signal : undefined)
    const answer = await runOutside(() => exchange(socket, request, body, signal))
    const { headersDistinct, statusCode: status = 0, statusMessage: statusText = "" } = answer
    const headers = Object.entries(headersDistinct).flatMap(([name, all = []]) =>
      all.map((one): [string, string] => [name, one])
    )
    const response = new native.Response(await readBody(answer), { status, statusText, headers })
    if (status < 500) return response
    const what = `${request.method} ${url.pathname} answered ${status}`
    for (const failure of failures) program.owner.reportBug(`${what} after `, failure)
    const message = [what, summarize(await response.clone().text())].filter(Boolean).join(": ")
    throw Object.assign(new Error(message), { name: "ServerError", status, response })
  }
}
