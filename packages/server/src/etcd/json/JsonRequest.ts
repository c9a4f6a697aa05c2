/** A request of HTTP/1.1 for one of etcd's paths, from its arrival until its client has read the answer. */
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Account } from "../../access/admission/Account.ts"
import { Ticket } from "../../access/admission/Ticket.ts"
import { type Answer, writeAnswer } from "../../http/protocol/Answer.ts"
import { dropBody } from "../../http/protocol/RequestBody.ts"
import type { Shared } from "../../http/serving/Serving.ts"

export class JsonRequest {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** Counts what the JSON holds beyond the call's protobuf. */
  readonly ticket: Ticket
  readonly #shared: Shared
  /** True while the client waits for `100 Continue`. */
  #expectsContinue: boolean

  constructor(shared: Shared, account: Account, response: ServerResponse, expectsContinue: boolean) {
    this.request = response.req
    this.response = response
    this.ticket = new Ticket(account)
    this.#shared = shared
    this.#expectsContinue = expectsContinue
    // An error is followed by `close`.
    response.on("error", () => undefined).on("close", () => this.ticket.close())
  }

  askForBody(): void {
    if (this.#expectsContinue) this.response.writeContinue()
    this.#expectsContinue = false
  }

  /** Sends a whole answer, and discards the rest of the request. */
  answer(answer: Answer): void {
    const { request, response } = this
    const { heads, state } = this.#shared
    const write = (): void => writeAnswer(response, answer, state.draining || this.#expectsContinue, heads)
    if (request.readableEnded || this.#expectsContinue) return write()
    dropBody(request, this.ticket.account.slices)
    // The connection is closed after the answer. If the body were still arriving, the client would see a reset instead.
    if (state.draining && request.headers["transfer-encoding"] === undefined) request.once("end", write)
    else write()
  }
}
