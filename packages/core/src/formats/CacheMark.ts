/**
 * The first bytes of a cached value, by which a leader knows that it may refuse the value early. They are white space,
 * so older versions read the JSON after them. `distkv/adapters` imports nothing, and has a copy.
 */
export const cacheMark = "\t\r \r\t"

export const hasCacheMark = (value: Uint8Array): boolean =>
  String.fromCharCode(...value.subarray(0, cacheMark.length)) === cacheMark
