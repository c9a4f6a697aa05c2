/**
 * Makes a WebAssembly module interruptible. Each round of each loop counts a new global down, and at zero calls an
 * imported function, which returns the next count or throws. Lua's own hooks would not do: they are never called
 * inside its C functions, where a pattern can take years.
 *
 * The numbers are those of the WebAssembly specification, chapter 5, "Binary Format".
 */
const sections = { global: 6, code: 10 }
const op = { loop: 0x03, if: 0x04, end: 0x0b, branchTable: 0x0e, call: 0x10, getGlobal: 0x23, setGlobal: 0x24 }
const i32 = { type: 0x7f, constant: 0x41, isZero: 0x45, subtract: 0x6b }
const [f32Constant, f64Constant, noResult, mutable] = [0x43, 0x44, 0x40, 1]

/** Ranges of instructions, and how many integers follow each. */
const operandCounts: ReadonlyArray<readonly [first: number, last: number, integers: number]> = [
  [0x20, 0x24, 1], // variables
  [0x45, 0xc4, 0], // arithmetic
  [0x3f, 0x42, 1], // memory size, integer constants
  [0x28, 0x3e, 2], // load, store
  [0x00, 0x01, 0], // unreachable, nop
  [0x02, 0x04, 1], // block, loop, if
  [0x05, 0x05, 0], // else
  [0x0b, 0x0b, 0], // end
  [0x0c, 0x0d, 1], // branches
  [0x0f, 0x0f, 0], // return
  [0x10, 0x10, 1], // call
  [0x11, 0x11, 2], // indirect call
  [0x1a, 0x1b, 0] // drop, select
]

const encodeInteger = (value: number): Array<number> =>
  value < 0x80 ? [value] : [value & 0x7f | 0x80, ...encodeInteger(value >>> 7)]

const prefixed = (integer: number, ...parts: Array<Uint8Array>): Uint8Array =>
  Buffer.concat([Uint8Array.from(encodeInteger(integer)), ...parts])

const sized = (bytes: Uint8Array): Uint8Array => prefixed(bytes.length, bytes)

class Reader {
  offset = 0
  private readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  readByte(): number {
    return this.bytes[this.offset++]!
  }

  readInteger(): number {
    const byte = this.readByte()
    return byte < 0x80 ? byte : byte - 0x80 + 0x80 * this.readInteger()
  }

  read(length: number): Uint8Array {
    return this.bytes.subarray(this.offset, this.offset += length)
  }

  skipIntegers(count: number): void {
    for (let i = 0; i < count; i++) this.readInteger()
  }

  skipOperands(code: number): void {
    if (code === op.branchTable) return this.skipIntegers(this.readInteger() + 1)
    if (code === f32Constant || code === f64Constant) return void this.read(code === f32Constant ? 4 : 8)
    const range = operandCounts.find((one) => one[0] <= code && code <= one[1])
    if (range === undefined) throw new Error(`Lua's binary has the unknown instruction ${code}`)
    this.skipIntegers(range[2])
  }
}

const countDown = (counter: number, refill: number): Uint8Array => {
  const [get, set] = [[op.getGlobal, ...encodeInteger(counter)], [op.setGlobal, ...encodeInteger(counter)]]
  const refillAtZero = [...get, i32.isZero, op.if, noResult, op.call, ...encodeInteger(refill), ...set, op.end]
  return Uint8Array.of(...refillAtZero, ...get, i32.constant, 1, i32.subtract, ...set)
}

const meterFunction = (body: Uint8Array, check: Uint8Array): Uint8Array => {
  const reader = new Reader(body)
  const parts: Array<Uint8Array> = []
  let copied = 0
  reader.skipIntegers(2 * reader.readInteger()) // the local variables
  while (reader.offset < body.length) {
    const code = reader.readByte()
    reader.skipOperands(code)
    if (code === op.loop) parts.push(body.subarray(copied, copied = reader.offset), check)
  }
  return sized(Buffer.concat([...parts, body.subarray(copied)]))
}

/**
 * `refill` is the index of an imported function `() => i32`. The module must have globals, and import none. `patch`
 * may change the code of the functions first.
 */
export const meterLoops = (
  binary: Uint8Array,
  refill: number,
  patch: (bodies: ReadonlyArray<Uint8Array>) => ReadonlyArray<Uint8Array>
): Uint8Array => {
  const module = new Reader(binary)
  const parts = [module.read(8)]
  let counter = 0
  while (module.offset < binary.length) {
    const id = module.readByte()
    let content = module.read(module.readInteger())
    const section = new Reader(content)
    if (id === sections.global) {
      counter = section.readInteger()
      const added = Uint8Array.of(i32.type, mutable, i32.constant, 0, op.end)
      content = prefixed(counter + 1, content.subarray(section.offset), added)
    } else if (id === sections.code) {
      const bodies = Array.from({ length: section.readInteger() }, () => section.read(section.readInteger()))
      const check = countDown(counter, refill)
      content = prefixed(bodies.length, ...patch(bodies).map((body) => meterFunction(body, check)))
    }
    parts.push(prefixed(id, sized(content)))
  }
  return Buffer.concat(parts)
}
