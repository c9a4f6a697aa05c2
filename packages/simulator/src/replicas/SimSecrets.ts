/**
 * Introductions by a secret in the simulated network, with the production's proofs, and a stranger that has recorded
 * all of them. As over SSH, each end has only its own key.
 */
import { answerProofs, type Ends, isAnswerRight, type Mac, offerProofs } from "@distkv/core/internal/simulator"
import { createHmac } from "node:crypto"
import type { SimWorld } from "../world/SimWorld.ts"

export const macFor = (secret: string): Mac => (text) => createHmac("sha256", secret).update(text).digest("hex")

const strangerKey = "ssh-sim stranger"
const strangerMacs = [macFor("a guess")]

/** The most proofs that the stranger keeps. */
const mostRecorded = 64

export class SimSecrets {
  /** The number of the stranger's attempts. */
  attempts = 0
  private readonly world: SimWorld
  private recorded: ReadonlyArray<string> = []

  constructor(world: SimWorld) {
    this.world = world
  }

  /** True if both ends have proved a common secret. */
  introduce(ends: Ends, dialer: ReadonlyArray<Mac>, acceptor: ReadonlyArray<Mac>): boolean {
    const offered = offerProofs(dialer, ends)
    const answer = answerProofs(acceptor, ends, offered)
    this.record([...offered, ...answer === null ? [] : [answer]])
    return answer !== null && isAnswerRight(dialer, ends, answer)
  }

  /** A replica has dialled the stranger, which poses as a cluster. */
  pose(dialer: string, macs: ReadonlyArray<Mac>): void {
    this.attempts++
    const ends = { dialer, acceptor: strangerKey }
    const offered = offerProofs(macs, ends)
    this.record(offered)
    const guessed = answerProofs(strangerMacs, ends, offerProofs(strangerMacs, ends)) ?? ""
    if (![guessed, ...this.recorded].some((proof) => isAnswerRight(macs, ends, proof))) return
    this.world.violate("I65", `${dialer} trusts a host that has no secret`)
  }

  /** The stranger dials a replica. */
  intrude(acceptor: string, macs: ReadonlyArray<Mac>): void {
    this.attempts++
    const ends = { dialer: strangerKey, acceptor }
    if (answerProofs(macs, ends, [...offerProofs(strangerMacs, ends), ...this.recorded]) === null) return
    this.world.violate("I65", `${acceptor} answers a stranger that has no secret`)
  }

  private record(proofs: ReadonlyArray<string>): void {
    this.recorded = [...new Set([...this.recorded, ...proofs])].slice(-mostRecorded)
  }
}
