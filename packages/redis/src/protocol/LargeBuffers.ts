/** A large buffer has one user at a time, who passes it on or frees it. The collector would let dozens gather. */

/** For smaller ones, a copy and the collector are cheaper. */
export const largeBytes: number = 48 * 1024

const isLargeAndWhole = (bytes: Uint8Array): boolean =>
  bytes.length >= largeBytes && bytes.length === bytes.buffer.byteLength

/** Frees the memory of a large buffer, which is empty afterwards. */
export const release = (bytes: Uint8Array): void => {
  if (isLargeAndWhole(bytes)) (bytes.buffer as ArrayBuffer).transfer(0)
}

/** The transfer list that moves the large buffers to another thread. They are empty afterwards. */
export const listTransfers = (buffers: ReadonlyArray<Uint8Array | null | undefined>): Array<ArrayBuffer> =>
  buffers.flatMap((bytes) => bytes != null && isLargeAndWhole(bytes) ? bytes.buffer as ArrayBuffer : [])
