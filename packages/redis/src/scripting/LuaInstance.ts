import { LimitExceeded, maxLuaBytes, MiB } from "../protocol/Limits.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"
import { meterLoops } from "./LoopMetering.ts"
import type { LuaApi, Pointer } from "./LuaApi.ts"
import { readLuaBinary } from "./LuaBinary.ts"
import { patchFunctions } from "./LuaPatches.ts"

type CFunction = (...args: Array<number>) => number

/** What Emscripten adds to Lua's functions. */
interface Exports extends LuaApi {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void }
  readonly __indirect_function_table: { get(index: Pointer): CFunction; grow(count: number, value: unknown): Pointer }
  __wasm_call_ctors(): void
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
 * a defect in Lua reaches no file or socket. After an exception has passed through it, it must not be used again.
 */
export class LuaInstance {
  readonly api: Exports
  /** It is replaced when the memory grows, which any call may cause. */
  memory: Buffer
  private readonly adapter: object

  constructor(timeLimit: TimeLimit) {
    compiled ??= compile()
    const provided = this.provideImports(timeLimit)
    const deny = (name: string) => (): never => {
      throw new Error(`Lua called ${name}`)
    }
    const env = Object.fromEntries(compiled.imports.map((name) => [name, provided[name] ?? deny(name)]))
    this.adapter = compiled.adapter
    this.api = new WebAssembly.Instance(compiled.lua, { env, wasi_snapshot_preview1: env }).exports as Exports
    this.memory = Buffer.from(this.api.memory.buffer)
    this.api.emscripten_stack_init()
    this.api.__wasm_call_ctors()
  }

  addFunction(f: (L: Pointer) => number): Pointer {
    const { exports } = new WebAssembly.Instance(this.adapter, { e: { f } })
    return this.api.__indirect_function_table.grow(1, (exports as { f: unknown }).f)
  }

  functionAt(pointer: Pointer): CFunction {
    return this.api.__indirect_function_table.get(pointer)
  }

  private provideImports(timeLimit: TimeLimit): Record<string, (...args: Array<number>) => unknown> {
    return {
      [refillImport]: () => {
        timeLimit.check()
        return roundsPerCheck
      },
      emscripten_memcpy_js: (to, from, length) => {
        timeLimit.step(length)
        this.memory.copyWithin(to, from, from + length)
      },
      emscripten_resize_heap: (bytes) => this.growTo(bytes >>> 0),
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

  private growTo(bytes: number): boolean {
    if (bytes > maxLuaBytes) throw new LimitExceeded(`The script needs more than ${maxLuaBytes / MiB} MiB of memory`)
    const wanted = Math.min(Math.max(bytes, 1.5 * this.memory.length), maxLuaBytes)
    this.api.memory.grow(Math.ceil((wanted - this.memory.length) / pageBytes))
    this.memory = Buffer.from(this.api.memory.buffer)
    return true
  }
}
