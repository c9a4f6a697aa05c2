/** The Go tests that cannot apply. They are run all the same, and must end for the reason given here. */

export interface Exception {
  readonly tests: ReadonlyArray<string>
  readonly reason: string
  /** Matches the test's output. */
  readonly output: RegExp
  /** The difference that makes distkv fail. Without one, the test cannot pass on a real etcd either. */
  readonly row?: string
}

export const exceptions: ReadonlyArray<Exception> = []
