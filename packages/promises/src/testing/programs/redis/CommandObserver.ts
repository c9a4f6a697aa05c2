/** Pairs the requests of one connection with their replies, tells them in the story, and passes their moments. */
import type { Reply } from "@distkv/redis/internal/testing"
import type { Happening, ServiceProcess } from "@distkv/simulator/internal/explore"
import {
  type Command,
  describeCommand,
  describeTransaction,
  hasChangedNothing,
  isError,
  listItems,
  showReply
} from "./CommandTexts.ts"

/** What clients send by themselves. These have no line and no moments, and their arguments may be passwords. */
const housekeeping = new Set(["AUTH", "CLIENT", "COMMAND", "HELLO", "INFO", "PING", "QUIT", "SELECT"])

const confirmation = /^[ps]?(un)?subscribe$/i
const publication = /^[ps]?message$/

interface Pending {
  readonly name: string
  /** Null if the story leaves it out. */
  readonly command: Command | null
  /** A subscription gets one reply for each channel. */
  missingReplies: number
  happening?: Happening
}

export class CommandObserver {
  readonly #owner: ServiceProcess
  readonly #pending: Array<Pending> = []
  /** The commands since `MULTI`. */
  #queued: Array<Command> | null = null
  /** True while published messages come as plain arrays, as for a subscriber in RESP 2. */
  #expectsMessages = false

  constructor(owner: ServiceProcess) {
    this.#owner = owner
  }

  /** The program is about to send this. Returns true if a fault strikes first. */
  noteRequest(request: Reply): boolean {
    if (!Array.isArray(request) || request.length === 0) return false
    const given = describeCommand(request.map((word) => typeof word === "string" ? word : ""))
    const command = this.#chooseTold(given)
    const missingReplies = confirmation.test(given.name) ? request.length - 1 : 1
    this.#pending.push({ name: given.name, command, missingReplies })
    return command !== null && this.#pass("before", command)
  }

  /** The last request has reached the node. */
  noteSent(): void {
    const last = this.#pending.at(-1)
    if (last?.command == null || last.happening !== undefined) return
    last.happening = this.#owner.begin("store", last.command.text)
    this.#pass("during", last.command)
  }

  /** The program is about to get this. Returns true if a fault strikes first. */
  noteReply(reply: Reply): boolean {
    const [first] = this.#pending
    if (!this.#isAnswer(reply, first) || first === undefined || (--first.missingReplies > 0 && !isError(reply))) {
      return false
    }
    const { command, happening } = this.#pending.shift()!
    if (command === null || happening === undefined) return false
    this.#owner.end(happening, showReply(reply), !isError(reply))
    return this.#pass("after", command, hasChangedNothing(command, reply))
  }

  noteClose(): void {
    for (const { happening } of this.#pending.splice(0)) {
      if (happening !== undefined) this.#owner.end(happening, "the connection has closed", false)
    }
  }

  #chooseTold(command: Command): Command | null {
    const [{ name }, queued] = [command, this.#queued]
    if (name === "MULTI") this.#queued ??= []
    else if (queued === null) return housekeeping.has(name) ? null : command
    else if (name === "EXEC" || name === "DISCARD" || name === "RESET") this.#queued = null
    else if (!housekeeping.has(name)) queued.push(command)
    return name === "EXEC" && queued !== null ? describeTransaction(queued) : null
  }

  /** Tells a published message, which answers no request. */
  #isAnswer(reply: Reply, first: Pending | undefined): boolean {
    const isPush = typeof reply === "object" && reply !== null && "kind" in reply && reply.kind === "push"
    if (!isPush && !this.#expectsMessages && !confirmation.test(first?.name ?? "")) return true
    const [kind, ...rest] = listItems(reply) ?? []
    if (typeof kind !== "string") return !isPush
    if (confirmation.test(kind)) {
      this.#expectsMessages = !isPush && rest[1] !== 0
      return first?.name === kind.toUpperCase()
    }
    if (!publication.test(kind)) return !isPush
    const happening = this.#owner.begin("store", `message on ${showReply(rest.at(-2) ?? null)}`)
    this.#owner.end(happening, showReply(rest.at(-1) ?? null), true)
    return false
  }

  #pass(phase: "before" | "during" | "after", { name, subject, traits }: Command, isVoid: boolean = false): boolean {
    const { host, parts } = this.#owner
    // A step could not name any other, and no such command exists.
    if (!/^[A-Z][A-Z_]*$/.test(name)) return false
    return parts.moments.note(host, `${phase} ${name as Uppercase<string>}`, subject, { ...traits, isVoid })
  }
}
