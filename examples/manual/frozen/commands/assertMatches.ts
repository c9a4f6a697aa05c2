import { expect } from "vitest"

/** Checks that `actual` has at least the fields of `expected`. Later versions may add fields. */
export const assertMatches = (actual: unknown, expected: object): void => expect(actual).toMatchObject(expected)
