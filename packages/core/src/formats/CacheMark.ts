/**
 * Marks values as cached, so that a leader that runs out of space can refuse them before all others.
 *
 * The mark is white space at the start of the value, so the value is still JSON.
 * `distkv/adapters` imports nothing, and has a copy of the writer.
 */
const cacheMark = "\t\r \r\t"

export const withCacheMark = (json: string): string => cacheMark + json

export const hasCacheMark = (value: Uint8Array): boolean =>
  String.fromCharCode(...value.subarray(0, cacheMark.length)) === cacheMark
