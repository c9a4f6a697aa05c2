/**
 * Checks that also hold for values of another realm, unlike `instanceof`. Jest runs a program in a context of its own,
 * where even the errors and buffers of Node's modules are such values.
 */

export const readKind = (value: unknown): string => Object.prototype.toString.call(value)

export const isByteArray = (value: unknown): value is Uint8Array =>
  value instanceof Uint8Array || (ArrayBuffer.isView(value) && readKind(value) === "[object Uint8Array]")

/** The same memory, as an array that Effect's schemas accept. */
export const toOwnRealm = (bytes: ArrayBufferView): Uint8Array =>
  bytes instanceof Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)

export const isError = (value: unknown): value is Error =>
  value instanceof Error || readKind(value) === "[object Error]" || readKind(value) === "[object DOMException]"

export const describeThrown = (thrown: unknown): string => isError(thrown) ? thrown.message : String(thrown)
