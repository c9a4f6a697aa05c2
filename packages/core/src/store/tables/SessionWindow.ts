/**
 * The results that a session remembers (thesis §6.3): a row for each sequence within a window that only moves up.
 *
 * The window begins at the lowest sequence without an answer, as reported by the owner of the session, and spans at
 * most `most` sequences, which limits the memory. A row is four numbers and not an object, because a member's session
 * gets one for every write that the member forwards.
 *
 * Invariant: a sequence below `floor` is never found and never added; two sequences of the window never share a place.
 */

/**
 * The status of a row is the number of its outcome in `outcomeFormat`, and must be below this. It shares a safe integer
 * with the digest, which has 48 bits.
 */
const statuses = 32
/** The numbers of a row: sequence, digest with status, revision, and one whose meaning depends on the status. */
const rowNumbers = 4
const firstCapacity = 16

export class SessionWindow {
  /** The most sequences that it spans; a power of two. */
  readonly most: number
  /** Sequences below are forgotten. */
  floor = 1
  /** The highest sequence added. */
  highest = 0
  private capacity = firstCapacity
  private rows = new Float64Array(firstCapacity * rowNumbers)

  constructor(most: number) {
    this.most = most
  }

  /** The place of a sequence's row; -1 if it has none. */
  find(sequence: number): number {
    if (sequence < this.floor) return -1
    const place = (sequence % this.capacity) * rowNumbers
    return this.rows[place] === sequence ? place : -1
  }

  statusAt(place: number): number {
    return this.rows[place + 1]! % statuses
  }

  digestAt(place: number): number {
    return Math.floor(this.rows[place + 1]! / statuses)
  }

  revisionAt(place: number): number {
    return this.rows[place + 2]!
  }

  numberAt(place: number): number {
    return this.rows[place + 3]!
  }

  /** Forgets the sequences below `floor`. */
  raise(floor: number): void {
    if (floor > this.floor) this.floor = floor
  }

  /** Adds a row at or above the floor. Rows that this moves out of the window are forgotten. */
  add(sequence: number, status: number, digest: number, revision: number, number: number): void {
    if (sequence > this.highest) {
      this.highest = sequence
      this.raise(sequence - this.most + 1)
    }
    if (this.highest - this.floor >= this.capacity) this.grow()
    const place = (sequence % this.capacity) * rowNumbers
    this.rows[place] = sequence
    this.rows[place + 1] = digest * statuses + status
    this.rows[place + 2] = revision
    this.rows[place + 3] = number
  }

  /** The places of the rows from `from` to `to`, in order of their sequences. */
  *placesBetween(from: number, to: number): Generator<number, void, undefined> {
    const last = Math.min(to, this.highest)
    for (let sequence = Math.max(from, this.floor); sequence <= last; sequence++) {
      const place = this.find(sequence)
      if (place >= 0) yield place
    }
  }

  sequenceAt(place: number): number {
    return this.rows[place]!
  }

  private grow(): void {
    const { capacity, rows } = this
    while (this.capacity <= this.highest - this.floor) this.capacity *= 2
    this.rows = new Float64Array(this.capacity * rowNumbers)
    for (let place = 0; place < capacity * rowNumbers; place += rowNumbers) {
      const sequence = rows[place]!
      if (sequence < this.floor || sequence === 0) continue
      const target = (sequence % this.capacity) * rowNumbers
      for (let i = 0; i < rowNumbers; i++) this.rows[target + i] = rows[place + i]!
    }
  }
}
