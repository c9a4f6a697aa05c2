/** Sends a request to the addresses of a name in turn. The name of a headless service has those of all nodes. */
import { type Address, type AdminResult, type InvalidRequest, NoLeader } from "@distkv/core"
import { monotonicMs } from "@distkv/core/internal"
import { Clock, Effect, Result } from "effect"

type Answer = Effect.Effect<AdminResult, NoLeader | InvalidRequest>

/** The least time for one address. Those that get no turn come first in a later call. */
const leastShareMs = 3000

const passing: ReadonlySet<string> = new Set([
  "NoLeader",
  "Shutdown",
  "StorageFailed",
  "DeadlineExceeded",
  "OutcomeUnknown",
  "Overloaded"
])

const isPassing = (result: AdminResult): boolean =>
  result._tag === "NotLeader" || (result._tag === "Failed" && passing.has(result.error._tag))

const isUnknown = (result: AdminResult | undefined): boolean =>
  result?._tag === "Failed" && result.error._tag === "OutcomeUnknown"

/** Only for requests that may be repeated, as joining may. */
export class EveryAddress {
  private readonly resolve: (name: Address) => Effect.Effect<ReadonlyArray<Address>, string>
  /** The address that was asked last, by name. */
  private readonly last = new Map<Address, Address>()

  constructor(resolve: EveryAddress["resolve"]) {
    this.resolve = resolve
  }

  readonly call = Effect.fnUntraced({ self: this }, function*(
    this: EveryAddress,
    name: Address,
    remainingMs: number,
    ask: (address: Address, remainingMs: number) => Answer
  ): Effect.fn.Return<AdminResult, NoLeader | InvalidRequest> {
    const clock = yield* Clock.Clock
    const deadline = monotonicMs(clock) + remainingMs
    const timeLeft = () => Math.ceil(deadline - monotonicMs(clock))
    // Asking the name itself reports why it has no address.
    const found = yield* Effect.orElseSucceed(Effect.timeout(this.resolve(name), remainingMs), () => [])
    if (found.length < 2) return yield* ask(name, Math.max(1, timeLeft()))
    const first = found.findIndex((address) => address === this.last.get(name)) + 1
    const reasons: Array<string> = []
    let answered: AdminResult | undefined
    for (const [asked, address] of [...found.slice(first), ...found.slice(0, first)].entries()) {
      const leftMs = timeLeft()
      if (leftMs < 1) break
      this.last.set(name, address)
      const shareMs = Math.min(leftMs, Math.max(leastShareMs, Math.ceil(leftMs / (found.length - asked))))
      const answer = yield* Effect.result(ask(address, shareMs))
      if (Result.isFailure(answer)) reasons.push(answer.failure.message)
      else if (!isPassing(answer.success)) return answer.success
      else if (!isUnknown(answered)) answered = answer.success
    }
    return answered ?? (yield* new NoLeader({ message: `no address of ${name} answers: ${reasons.sort().join("; ")}` }))
  })
}
