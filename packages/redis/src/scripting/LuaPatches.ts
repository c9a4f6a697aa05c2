/**
 * Changes a few instructions of Lua's binary, where Redis' Lua behaves differently because it is patched or has 64
 * bits. The instructions are written in hexadecimal, as in chapter 5 of the WebAssembly specification.
 */
interface Patch {
  readonly name: string
  readonly before: string
  readonly after: string
}

const patches: ReadonlyArray<Patch> = [
  {
    // Lua skips `length >> 5` bytes after each one that it hashes, so similar long strings collide, and each new one is
    // compared with all of them. `length & 0` skips none.
    name: "the hash of strings",
    before: "2002 2002 4105 76 2205 4b",
    after: "2002 2002 4100 71 2205 4b"
  },
  {
    // `lua_tointeger` turns each number beyond 2^31 into -2^31. On x86-64, the libraries get the low 32 bits of a
    // number below 2^63 as their `int`, and 0 for any other.
    name: "the conversion to integers",
    before: "2203 99 44000000000000e041 63 0440 2003 aa 0c01 0b 418080808078 0b 2002",
    after: "2203 99 44000000000000e043 63 0440 2003 b0 a7 0c01 0b 4100 0b 2002"
  },
  {
    // A function with `...` copies its named parameters, for which Lua 5.1.5 reserves no room on its stack
    // (CVE-2014-5461). This adds their number to the size of the frame.
    name: "the stack of a call",
    before: "220b 2d004b 2206",
    after: "220b 2d004b 200b 2d0049 6a 2206"
  },
  {
    // The number of values of `unpack(t, 0, 2^31 - 1)` overflows, and `lua_checkstack` grants a negative size. Compared
    // without its sign, that exceeds the limit of 8,000 values.
    name: "the size of the stack",
    before: "0240 2001 41c03e 4a 0d00",
    after: "0240 2001 41c03e 4b 0d00"
  }
]

const fromHex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex")

const applyPatch = (bodies: ReadonlyArray<Buffer>, { after, before, name }: Patch): ReadonlyArray<Buffer> => {
  const old = fromHex(before)
  const [body, ...others] = bodies.filter((one) => one.includes(old))
  if (body === undefined || others.length > 0 || body.indexOf(old) !== body.lastIndexOf(old)) {
    throw new Error(`Lua's binary does not have exactly one place for the patch of ${name}`)
  }
  const at = body.indexOf(old)
  const patched = Buffer.concat([body.subarray(0, at), fromHex(after), body.subarray(at + old.length)])
  return bodies.with(bodies.indexOf(body), patched)
}

/** Takes and returns the code of all functions. Throws unless each patch fits exactly once. */
export const patchFunctions = (bodies: ReadonlyArray<Uint8Array>): ReadonlyArray<Uint8Array> =>
  patches.reduce(applyPatch, bodies.map((body) => Buffer.from(body)))
