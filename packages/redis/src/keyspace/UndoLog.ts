import type { Entry } from "./Values.ts"

/** A function and its arguments. */
export type Step = readonly [run: (...args: Array<never>) => unknown, ...args: Array<unknown>]

export const step = <Args extends Array<unknown>>(...parts: [run: (...args: Args) => unknown, ...Args]): Step => parts

/** A step inside a value. It gets the value's entry as its first argument when it runs. */
export const undoBy = <Args extends Array<unknown>>(
  ...parts: [run: (entry: Entry, ...args: Args) => unknown, ...Args]
): Step => parts

const pageLength = 8192

/**
 * The steps that take changes back. Functions and arguments lie side by side in a few long arrays. Closures would take
 * ten times the memory, and one script can delete all keys of a full store.
 */
export class UndoLog {
  private readonly fullPages: Array<Array<unknown>> = []
  private page: Array<unknown> = []

  add(added: Step): void {
    if (this.page.length > pageLength) {
      this.fullPages.push(this.page.slice())
      this.page.length = 0
    }
    for (const part of added) this.page.push(part)
    this.page.push(added.length)
  }

  /** Removes the last step. */
  pop(): Step | undefined {
    if (this.page.length === 0) this.page = this.fullPages.pop() ?? []
    const length = this.page.pop() as number | undefined
    return length === undefined ? undefined : this.page.splice(-length) as unknown as Step
  }

  clear(): void {
    if (this.fullPages.length > 0) this.fullPages.length = 0
    if (this.page.length > 0) this.page = []
  }
}
