import { formatSize, LimitExceeded } from "../protocol/Limits.ts"
import { meterLoops } from "./LoopMetering.ts"
import type { LuaApi, Pointer } from "./LuaApi.ts"
import { readLuaBinary } from "./LuaBinary.ts"
import type { LuaLimits } from "./LuaLimits.ts"
import { patchFunctions } from "./LuaPatches.ts"

type CFunction = (...args: Array<number>) => number

/** What Emscripten adds to Lua's functions. */
interface Exports extends LuaApi {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void }
  readonly __indirect_function_table: {
    readonly length: number
    get(index: Pointer): CFunction
    set(index: Pointer, value: unknown): void
    grow(count: number): void
  }
  __wasm_call_ctors(): void
  emscripten_stack_get_end(): Pointer
  emscripten_stack_init(): void
  setThrew(threw: number, value: number): void
  stackRestore(pointer: Pointer): void
  stackSave(): Pointer
}

/** TypeScript declares this global only for browsers. */
declare const WebAssembly: {
  readonly Module: { new(binary: Uint8Array): object; imports(module: object): Array<{ readonly name: string }> }
  readonly Instance: new(module: object, imports: object) => { readonly exports: unknown }
  readonly RuntimeError: new() => Error
}

const pageBytes = 64 * 1024
const roundsPerCheck = 100_000

/** Only `os.clock`, which scripts do not get, would call this import. Its type is the one that `meterLoops` needs. */
const refillImport = "_emscripten_get_now_is_monotonic"

/** `(module (func (export "f") (import "e" "f") (param i32) (result i32)))` makes a function fit for a table. */
const adapterBinary = "0061736d0100000001060160017f017f02070101650166000007050101660000"

/** Lua raises its errors with C's `longjmp`, which Emscripten leaves to an exception of JavaScript. */
const longJump = new Error("Lua raised an error")

const compile = (): { lua: object; adapter: object; imports: Array<string> } => {
  const binary = readLuaBinary()
  const imports = WebAssembly.Module.imports(new WebAssembly.Module(binary)).map(({ name }) => name)
  const lua = new WebAssembly.Module(meterLoops(binary, imports.indexOf(refillImport), patchFunctions))
  return { lua, adapter: new WebAssembly.Module(Buffer.from(adapterBinary, "hex")), imports }
}

let compiled: ReturnType<typeof compile> | undefined

/** Whether Lua's C code has crashed, which in practice means that it ran out of stack. */
export const isCrash = (error: unknown): boolean =>
  error instanceof WebAssembly.RuntimeError || (error instanceof RangeError && /call stack/i.test(error.message))

/**
 * Lua's C code with a memory of its own. It can call nothing but `provideImports` and what `addFunction` adds, so even
 * a defect in Lua reaches no file or socket. After an exception has passed through it, it needs a `reset`.
 */
export class LuaInstance {
  readonly api: Exports
  /** It is replaced when the memory grows, which any call may cause. */
  memory: Buffer
  readonly limits: LuaLimits
  /** Is called from within Lua's allocator. */
  onGrowth: () => void = () => {}
  private readonly adapter: object
  /** The variables of the C code at its start. They lie below the stack, and include those of the allocator. */
  private readonly initial: { readonly variables: Buffer; readonly stack: Pointer; readonly functions: number }
  private nextFunction: Pointer

  constructor(limits: LuaLimits) {
    this.limits = limits
    compiled ??= compile()
    const provided = this.provideImports(limits)
    const deny = (name: string) => (): never => {
      throw new Error(`Lua called ${name}`)
    }
    const env = Object.fromEntries(compiled.imports.map((name) => [name, provided[name] ?? deny(name)]))
    this.adapter = compiled.adapter
    this.api = new WebAssembly.Instance(compiled.lua, { env, wasi_snapshot_preview1: env }).exports as Exports
    this.memory = Buffer.from(this.api.memory.buffer)
    this.api.emscripten_stack_init()
    const variables = Buffer.from(this.memory.subarray(0, this.api.emscripten_stack_get_end()))
    this.nextFunction = this.api.__indirect_function_table.length
    this.initial = { variables, stack: this.api.stackSave(), functions: this.nextFunction }
    this.reset()
  }

  /** Makes it like a new one, but for the size of its memory. */
  reset(): void {
    this.memory.set(this.initial.variables)
    this.api.stackRestore(this.initial.stack)
    this.nextFunction = this.initial.functions
    this.api.__wasm_call_ctors()
  }

  addFunction(f: (L: Pointer) => number): Pointer {
    const { exports } = new WebAssembly.Instance(this.adapter, { e: { f } })
    const table = this.api.__indirect_function_table
    if (this.nextFunction === table.length) table.grow(1)
    table.set(this.nextFunction, (exports as { f: unknown }).f)
    return this.nextFunction++
  }

  functionAt(pointer: Pointer): CFunction {
    return this.api.__indirect_function_table.get(pointer)
  }

  private provideImports(limits: LuaLimits): Record<string, (...args: Array<number>) => unknown> {
    return {
      [refillImport]: () => {
        limits.time.check()
        return roundsPerCheck
      },
      emscripten_memcpy_js: (to, from, length) => {
        limits.time.step(length)
        this.memory.copyWithin(to, from, from + length)
      },
      emscripten_resize_heap: (bytes) => {
        this.growTo(bytes >>> 0, limits.memoryBytes)
        this.onGrowth()
        return true
      },
      environ_get: () => 0,
      environ_sizes_get: (count, bytes) => {
        for (const pointer of [count, bytes]) this.memory.writeUInt32LE(0, pointer)
        return 0
      },
      _emscripten_throw_longjmp: () => {
        throw longJump
      },
      invoke_vii: (pointer, a, b) => {
        const stack = this.api.stackSave()
        try {
          this.functionAt(pointer)(a, b)
        } catch (error) {
          if (error !== longJump) throw error
          this.api.stackRestore(stack)
          this.api.setThrew(1, 0)
        }
      }
    }
  }

  private growTo(bytes: number, maxBytes: number): void {
    if (bytes > maxBytes) throw new LimitExceeded(`The script needs more than ${formatSize(maxBytes)} of memory`)
    const wanted = Math.min(Math.max(bytes, 1.5 * this.memory.length), maxBytes)
    this.api.memory.grow(Math.ceil((wanted - this.memory.length) / pageBytes))
    this.memory = Buffer.from(this.api.memory.buffer)
  }
}
