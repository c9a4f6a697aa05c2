/** One channel of a node: it waits for the hello, finds the caller, carries its session, and says goodbye. */
import type { Channel } from "@distkv/client/internal"
import { DeadlineExceeded, InvalidRequest, type ServiceError, Shutdown } from "@distkv/core"
import { Cause, Effect, Exit, Option } from "effect"
import type { Caller } from "../access/Caller.ts"
import { type Goodbye, readHello, type Report, sayGoodbye } from "./Greeting.ts"
import type { Serving } from "./Serving.ts"
import { Session } from "./Session.ts"

/** Finds the caller of a connection. The token is empty if there is none. */
export type Admit = (token: string) => Effect.Effect<Caller, ServiceError>

export interface ConnectionOwner {
  readonly serving: Serving
  findReport(): Report
  forget(connection: Connection): void
}

export class Connection {
  readonly #owner: ConnectionOwner
  readonly #channel: Channel
  readonly #admit: Admit
  #state: "new" | "admitting" | "serving" | "parting" | "closed" = "new"
  #session: Session | null = null
  /** The time in this state, counted in ticks. */
  #waitedMs = 0

  constructor(owner: ConnectionOwner, channel: Channel, admit: Admit) {
    this.#owner = owner
    this.#channel = channel
    this.#admit = admit
    channel.listen((message) => this.#receive(message), () => this.close())
  }

  report(report: Report): void {
    this.#session?.report(report)
  }

  drain(): void {
    if (this.#session === null) this.#end(new Shutdown())
    else this.#session.drain()
  }

  tick(tickMs: number): void {
    if (this.#session !== null) return this.#session.tick(tickMs)
    const { helloMs, stallMs } = this.#owner.serving.limits
    this.#waitedMs += tickMs
    if (this.#state === "parting" && this.#waitedMs > stallMs) this.close()
    else if (this.#state === "new" && this.#waitedMs > helloMs) {
      this.#end(new DeadlineExceeded({ message: "the hello did not arrive in time; connect again" }))
    }
  }

  close(): void {
    if (this.#state === "closed") return
    this.#state = "closed"
    this.#closeSession()
    this.#channel.close()
    this.#owner.forget(this)
  }

  #receive(message: Uint8Array): void {
    if (this.#session !== null) return this.#session.receive(message)
    if (this.#state === "admitting") {
      return this.#end(
        new InvalidRequest({ message: "invalid frames: the client must wait for the answer to its hello" })
      )
    }
    if (this.#state !== "new") return
    const hello = readHello(message)
    if (typeof hello === "string" || !("token" in hello)) return this.#end(hello)
    this.#state = "admitting"
    this.#owner.serving.run(Effect.suspend(() => this.#admit(hello.token))).addObserver((exit) => this.#serve(exit))
  }

  #serve(exit: Exit.Exit<Caller, ServiceError>): void {
    if (this.#state !== "admitting") return
    const owner = this.#owner
    if (Exit.isFailure(exit)) {
      const error = Option.getOrNull(Cause.findErrorOption(exit.cause))
      if (error === null) owner.serving.run(Effect.logError("unexpected error while admitting a client", exit.cause))
      return this.#end(error)
    }
    const ended = exit.value.ended()
    if (ended !== null) return this.#end(ended)
    this.#state = "serving"
    this.#session = new Session(owner.serving, this.#channel, exit.value, {
      findReport: () => owner.findReport(),
      end: (goodbye) => this.#end(goodbye)
    })
  }

  #end(goodbye: Goodbye | null): void {
    if (this.#state === "parting" || this.#state === "closed") return
    if (goodbye === null) return this.close()
    this.#state = "parting"
    this.#waitedMs = 0
    this.#closeSession()
    sayGoodbye(this.#channel, goodbye, () => this.close())
  }

  #closeSession(): void {
    const session = this.#session
    this.#session = null
    session?.close()
  }
}
