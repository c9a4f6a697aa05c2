import type { LogIndex, Term } from "@distkv/core"
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { syncBuiltinESMExports } from "node:module"
import zlib from "node:zlib"
import { vi } from "vitest"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, someIdentity } from "../directories.ts"
import { entryOfValue } from "./LogModel.ts"
import { drawFrom, PowerDisk } from "./PowerDisk.ts"

const checked = { bytes: 0, most: Number.POSITIVE_INFINITY }

beforeAll(() => {
  const { crc32 } = zlib
  const counting = vi.spyOn(zlib, "crc32").mockImplementation((data, value) => {
    checked.bytes += Buffer.byteLength(data)
    if (checked.bytes > checked.most) throw new Error(`more than ${checked.most} bytes are checked`)
    return crc32(data, value)
  })
  syncBuiltinESMExports()
  return () => {
    counting.mockRestore()
    syncBuiltinESMExports()
  }
})

const segmentBytes = 256 * 1024
const valueBytes = 40_000

/** The shortest bytes that look like the start of a frame whose table takes an eighth of a segment. */
const forgedBy = (client: "who knows nothing" | "who knows the node's incarnation"): Buffer => {
  const bytes = Buffer.alloc(client === "who knows nothing" ? 16 : 80)
  bytes.write("dkvF", 4)
  bytes[8] = 1
  bytes.writeUInt32LE(segmentBytes / 64, 12)
  if (bytes.length === 16) return bytes
  bytes.writeBigUInt64LE(1_000_000n, 16)
  bytes.write(someIdentity.incarnation, 40)
  return bytes
}

describe("values full of bytes that look like frames", () => {
  for (const client of ["who knows nothing", "who knows the node's incarnation"] as const) {
    it(`of a client ${client} do not make the next start read more than the files hold`, async () => {
      const disk = new PowerDisk(drawFrom(1))
      const open = () => SegmentLog.open(disk.start(Number.MAX_SAFE_INTEGER), segmentBytes)
      const log = await open()
      await log.claim(someIdentity.incarnation, hardState(1, "n1"))
      const forged = Buffer.alloc(valueBytes, forgedBy(client))
      for (let index = 1; index <= 40; index++) {
        // At each of the eight offsets from the frames' alignment.
        const entries = [entryOfValue(1, index, 0, forged.subarray(index % 8))]
        const base = index % 5 === 0 ? { term: 1 as Term, index: (index - 1) as LogIndex } : null
        await log.write({ hardState: null, base, reset: false, entries })
      }
      await log.close()
      checked.bytes = 0
      // Records, headers, and candidates for headers.
      checked.most = 3 * segmentBytes * disk.files.length
      const again = await open()
      checked.most = Number.POSITIVE_INFINITY
      assert.strictEqual(again.last, 40)
      assert.isAbove(checked.bytes, 0)
      await again.close()
    })
  }
})
