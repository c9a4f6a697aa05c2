/**
 * Frees the memory behind the bytes now, and leaves every view of it empty. The caller must own the whole buffer. The
 * garbage collector would let tens of megabytes pile up first.
 */
export const freeBuffer = ({ buffer }: Uint8Array): void => void (buffer as ArrayBuffer).transfer(0)
