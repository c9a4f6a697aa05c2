/** Opens streams of watches, and reads their messages. */
import { Effect } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { head, open, type RawConnection } from "./RawClient.ts"

export const json = "Content-Type: application/json"
export const lines = "Accept: application/x-ndjson"

/** Waits until the stream has so many JSON objects, and returns them. */
export const messages = (connection: RawConnection, count: number) =>
  connection.until(() => {
    const found = connection.text.split("\n").slice(0, -1).flatMap((line) =>
      /^(data: )?\{.*\}\s*$/.test(line) ? [JSON.parse(line.replace(/^data: /, ""))] : []
    )
    return found.length < count ? undefined : found
  })

export const begin = (line: string, headers: ReadonlyArray<string> = [], body = "") =>
  Effect.gen(function*() {
    const { port } = yield* HttpServer
    const connection = yield* open(port)
    yield* connection.send(
      head(line, body === "" ? headers : [json, `Content-Length: ${body.length}`, ...headers]) + body
    )
    return connection
  })
