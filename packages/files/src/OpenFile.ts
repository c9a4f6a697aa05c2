/** An open file. */
import * as fs from "node:fs"
import { call, type Steps } from "./Steps.ts"
import { callOnThread, type FileStats, statOnThread, writeOnThread } from "./threads/Calls.ts"

export class OpenFile {
  private readonly descriptor: number
  private isOpen = true

  private constructor(descriptor: number) {
    this.descriptor = descriptor
  }

  static *open(path: string, flags: string | number, mode?: number): Steps<OpenFile> {
    return new OpenFile(
      yield* call(() => fs.openSync(path, flags, mode), () => callOnThread<number>("open", path, flags, mode))
    )
  }

  stat(): Steps<FileStats> {
    return call(() => fs.fstatSync(this.descriptor), () => statOnThread("fstat", this.descriptor))
  }

  chmod(mode: number): Steps<void> {
    return call(() => fs.fchmodSync(this.descriptor, mode), () => callOnThread("fchmod", this.descriptor, mode))
  }

  chown(uid: number, gid: number): Steps<void> {
    return call(() => fs.fchownSync(this.descriptor, uid, gid), () => callOnThread("fchown", this.descriptor, uid, gid))
  }

  /** Makes the content durable. */
  sync(): Steps<void> {
    return call(() => fs.fsyncSync(this.descriptor), () => callOnThread("fsync", this.descriptor))
  }

  /** Writes at the file's own position, and returns how many bytes the system took. */
  write(bytes: Uint8Array, offset: number, length: number): Steps<number> {
    return call(
      () => fs.writeSync(this.descriptor, bytes, offset, length),
      () => writeOnThread(this.descriptor, [bytes.subarray(offset, offset + length)], null)
    )
  }

  /** Does nothing the second time. */
  *close(): Steps<void> {
    if (!this.isOpen) return
    // The system closes a descriptor even if it reports an error, and may then give the number to another file.
    this.isOpen = false
    yield* call(() => fs.closeSync(this.descriptor), () => callOnThread("close", this.descriptor))
  }
}
