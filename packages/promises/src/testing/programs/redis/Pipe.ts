/** One direction of a program's connection to Redis. It passes whole messages, and can pause before each. */
import { parseReply, type Reply } from "@distkv/redis/internal/testing"
import type { ServiceProcess } from "@distkv/simulator/internal/explore"
import { Result } from "effect"

export interface PipeEnd {
  /** Returns true if a fault strikes now. The message then passes only if the process still runs afterwards. */
  readonly announce: (message: Reply) => boolean
  /** Gets the bytes of each message, and at last null. */
  readonly pass: (bytes: Buffer | null) => void
}

export class Pipe {
  readonly #owner: ServiceProcess
  readonly #target: PipeEnd
  #buffer: Buffer = Buffer.alloc(0)
  /** The length of the first message in the buffer, once it has been announced. */
  #announced: number | null = null
  /** True after input that is no message, such as an inline command. The rest passes unread. */
  #isOpaque = false
  #state: "open" | "ending" | "ended" = "open"
  #isScheduled = false

  constructor(owner: ServiceProcess, target: PipeEnd) {
    this.#owner = owner
    this.#target = target
  }

  /** Null ends it. */
  write(chunk: Buffer | null): void {
    if (this.#state !== "open") return
    if (chunk === null) this.#state = "ending"
    else this.#buffer = Buffer.concat([this.#buffer, chunk])
    this.#schedule()
  }

  /** A frozen or blocked process sends and receives later, and one that has ended never does. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#owner.host.after(0, () => this.#owner.runTask(() => this.#passAll()))
  }

  #passAll(): void {
    this.#isScheduled = false
    while (this.#buffer.length > 0 && !this.#owner.isOver) {
      if (this.#announced === null && !this.#isOpaque) {
        const parsed = Result.try(() => parseReply(this.#buffer, 0))
        if (Result.isFailure(parsed)) this.#isOpaque = true
        else if (parsed.success === undefined) break
        else {
          this.#announced = parsed.success.end
          if (this.#target.announce(parsed.success.reply)) return this.#schedule()
        }
      }
      // The replica frees large buffers, so it needs a copy.
      const bytes = Buffer.from(this.#buffer.subarray(0, this.#announced ?? undefined))
      this.#buffer = this.#buffer.subarray(bytes.length)
      this.#announced = null
      this.#target.pass(bytes)
    }
    if (this.#state !== "ending" || this.#owner.isOver) return
    this.#state = "ended"
    this.#target.pass(null)
  }
}
