/** Histograms of durations, in plain numbers because they change with every call. */

/** Upper bounds of the duration buckets, in seconds. */
export const bucketBounds: ReadonlyArray<number> = [
  0.0005,
  0.001,
  0.0025,
  0.005,
  0.01,
  0.025,
  0.05,
  0.1,
  0.25,
  0.5,
  1,
  2.5,
  5,
  10,
  60
]

/** The durations of one operation. `buckets[i]` counts those up to `bucketBounds[i]` and over the previous bound. */
export class Durations {
  readonly buckets: Float64Array = new Float64Array(bucketBounds.length + 1)
  count = 0
  sumSeconds = 0

  add(seconds: number): void {
    let i = 0
    while (i < bucketBounds.length && seconds > (bucketBounds[i] ?? 0)) i++
    this.buckets[i] = (this.buckets[i] ?? 0) + 1
    this.count++
    this.sumSeconds += seconds
  }
}

/** The reads and writes of a node, whoever makes them: its own process, or a server for its clients. */
export interface CallDurations {
  readonly read: Durations
  readonly write: Durations
}
