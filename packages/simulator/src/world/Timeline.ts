/**
 * The events of a simulated run: a hash of all events, and the last ones as text with one column per node.
 *
 * The hash covers the bytes of each message and disk write, each random choice and each state change, so two runs with
 * equal hashes were identical. It excludes fiber ids and object identities, which differ between processes.
 */
import { hashText, mix32 } from "./Prng.ts"

/** One line of the timeline. `node` is null for events of the whole world, such as a partition. */
export interface TimelineEvent {
  /** Simulated milliseconds since the start. */
  readonly at: number
  readonly node: string | null
  /** A function is called only when the timeline is printed. */
  readonly text: string | (() => string)
}

const columnWidth = 44

export class Timeline {
  /** Total number of recorded events. */
  count = 0
  /** Called with each event whose text is no function, such as a line of a node's log. */
  onText: (node: string | null, text: string) => void = () => {}
  private low = 0x811c9dc5
  private high = 0x9dc5811c
  private readonly events: Array<TimelineEvent> = []
  private readonly capacity: number

  /** Keeps the last `capacity` events. */
  constructor(capacity = 400) {
    this.capacity = capacity
  }

  /** Adds a number to the hash. */
  mix(value: number): void {
    this.low = mix32(this.low, value | 0)
    this.high = mix32(this.high ^ Math.floor(value / 0x1_0000_0000), this.low)
  }

  /** Adds a text to the hash. */
  mixText(text: string): void {
    this.mix(hashText(text))
  }

  /**
   * Records an event. Texts given as functions are not part of the hash, so the caller must add relevant data itself.
   */
  record(at: number, node: string | null, text: string | (() => string)): void {
    this.count++
    this.mix(Math.round(at * 1000))
    if (typeof text === "string") {
      this.mixText(text)
      this.onText(node, text)
    }
    this.events.push({ at, node, text })
    if (this.events.length >= 2 * this.capacity) this.events.splice(0, this.events.length - this.capacity)
  }

  /** The hash of the whole run so far, 16 hexadecimal digits. */
  get hash(): string {
    const hex = (value: number) => (value >>> 0).toString(16).padStart(8, "0")
    return hex(this.high) + hex(this.low)
  }

  /** The last events, oldest first. */
  last(limit = this.capacity): ReadonlyArray<TimelineEvent> {
    return this.events.slice(-Math.min(limit, this.capacity))
  }

  /**
   * The last events as a table with the time and one column for each of `nodes`. Events of the whole world span all
   * columns.
   */
  render(nodes: ReadonlyArray<string>, limit = 200): string {
    const row = (time: string, cells: ReadonlyArray<string>) => `${time.padStart(12)} | ${cells.join(" | ")}`.trimEnd()
    const lines = [
      row("ms", nodes.map((node) => node.padEnd(columnWidth))),
      row("-".repeat(12), nodes.map(() => "-".repeat(columnWidth)))
    ]
    for (const event of this.last(limit)) {
      const text = typeof event.text === "string" ? event.text : event.text()
      const time = event.at.toFixed(3)
      const column = event.node === null ? -1 : nodes.indexOf(event.node)
      if (column < 0) {
        lines.push(row(time, [`== ${event.node === null ? "" : `${event.node}: `}${text}`]))
        continue
      }
      const cut = text.length <= columnWidth ? text.padEnd(columnWidth) : `${text.slice(0, columnWidth - 1)}…`
      lines.push(row(time, nodes.map((_, i) => (i === column ? cut : " ".repeat(columnWidth)))))
    }
    return lines.join("\n")
  }
}
