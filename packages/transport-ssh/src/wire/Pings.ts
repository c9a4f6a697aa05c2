/**
 * Decides when a link needs a ping, and when its peer has been silent for too long.
 *
 * The body of a ping is one byte, the sender's pace: the election timeouts of silence that its peer is to allow. A side
 * announces each new pace, and pings after two fifths of that time, so Raft's heartbeats come first.
 *
 * A process that is short of CPU time announces the slowest pace, but pings as often as before. One garbage collection
 * would otherwise cost it its links, and seconds for new handshakes.
 */

export const ticksPerTimeout = 5

/** The pace of a link with a learner, which no election or commit waits for. */
export const learnerPace = 3

/** A shortage of CPU time counts for this long after it was last seen. */
const starvedTicks = 10 * ticksPerTimeout

export class Pings {
  #ownPace: number | null = null
  #peerPace = 1
  #sentBytes = 0
  #heardBytes = 0
  #idleTicks = 0
  #silentTicks = 0
  #calmTicks = Infinity

  /** Between two voters, this means that the peer is short of CPU time. */
  get isPeerSlow(): boolean {
    return this.#peerPace === learnerPace
  }

  takePing([pace = 1]: Uint8Array): void {
    this.#peerPace = Math.max(1, Math.min(pace, learnerPace))
  }

  /** `ticks` have passed since the last call, which is seldom a whole number. `grace` is in election timeouts. */
  isPeerSilent(bytesRead: number, ticks: number, grace: number = 0): boolean {
    // While this process is stalled, its peers' messages wait in the sockets. So a late tick counts for less.
    const counted = ticks > 1.5 ? 0.75 : Math.min(ticks, 1)
    this.#silentTicks = bytesRead === this.#heardBytes ? this.#silentTicks + counted : 0
    this.#heardBytes = bytesRead
    return this.#silentTicks > ticksPerTimeout * (this.#peerPace + grace) - 0.5
  }

  /** The same for the own side. Call `noteSent` after the ping. */
  isDue(bytesWritten: number, ticks: number, pace: number, announced: number = pace): boolean {
    this.#idleTicks = bytesWritten === this.#sentBytes ? this.#idleTicks + ticks : 0
    this.#sentBytes = bytesWritten
    return announced !== this.#ownPace || this.#idleTicks > 2 * pace - 0.5
  }

  /** The pace to announce. Call it with every tick. */
  chooseAnnouncement(ticks: number, pace: number, isStarved: boolean): number {
    this.#calmTicks = isStarved ? 0 : this.#calmTicks + ticks
    return this.#calmTicks < starvedTicks ? learnerPace : pace
  }

  noteSent(bytesWritten: number, announced: number): void {
    this.#sentBytes = bytesWritten
    this.#ownPace = announced
    this.#idleTicks = 0
  }
}
