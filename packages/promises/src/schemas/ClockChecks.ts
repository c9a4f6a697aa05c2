/**
 * Two readings within a millisecond do not show that a schema reads the clock, so its writes would be refused only now
 * and then. The first write of a schema that transforms therefore lets the clock tick between them.
 */
export class ClockChecks {
  private readonly passed = new WeakSet<object>()
  /** A program that makes a new schema for each write must not wait each time. */
  private left = 100

  /** Blocks for a millisecond, since `op.set` cannot wait in any other way. */
  letClockTick(schema: object): void {
    if (this.left > 0 && !this.passed.has(schema)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.1)
  }

  pass(schema: object): void {
    if (!this.passed.has(schema)) this.left--
    this.passed.add(schema)
  }
}
