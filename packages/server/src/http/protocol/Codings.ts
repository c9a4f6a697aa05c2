/** Content and transfer codings. The server supports only `identity` and `chunked`. */
import { InvalidRequest, type Overloaded } from "@distkv/core"
import type { IncomingMessage } from "node:http"

const codingsOf = (header: string): ReadonlyArray<string> =>
  header.toLowerCase().split(",").map((coding) => coding.trim()).filter((coding) => coding !== "")

/** True if the content is not encoded. */
export const isPlain = (contentEncoding: string | undefined): boolean =>
  contentEncoding === undefined || codingsOf(contentEncoding).every((coding) => coding === "identity")

/** The reason for refusing a request, with a status if it differs from the error's own. */
export interface Refusal {
  readonly error: InvalidRequest | Overloaded
  readonly status?: number
}

/**
 * Refuses transfer codings other than `chunked`. Node decodes only the chunks, so content with another coding would be
 * stored as it is.
 */
export const refuseTransfer = ({ headers, httpVersion }: IncomingMessage): Refusal | undefined => {
  const header = headers["transfer-encoding"]
  if (header === undefined) return undefined
  if (httpVersion === "1.0") {
    return { error: new InvalidRequest({ message: "Transfer-Encoding requires HTTP/1.1" }), status: 400 }
  }
  if (header === "chunked") return undefined
  const codings = codingsOf(header)
  const unknown = codings.find((coding) => coding !== "chunked")
  if (unknown !== undefined) {
    const message = "the only supported Transfer-Encoding is chunked; send the content without any other"
    return { error: new InvalidRequest({ message }), status: 501 }
  }
  return codings.length === 1
    ? undefined
    : { error: new InvalidRequest({ message: "Transfer-Encoding may contain chunked only once" }), status: 400 }
}
