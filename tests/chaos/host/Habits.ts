/** What a service may do to the process that it shares with a node. */
import { execFileSync, spawn } from "node:child_process"
import * as fs from "node:fs"
import { join, resolve } from "node:path"

/** The working directory at the start. */
const volume = resolve(".")

const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

const repeat = (ms: number, act: () => void): () => void => {
  const timer = setInterval(act, ms)
  return () => clearInterval(timer)
}

const allowCode = (code: string, act: () => void): void => {
  try {
    act()
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== code) throw cause
  }
}

const replace = (owner: object, name: string, value: unknown): void =>
  void Object.defineProperty(owner, name, { value, writable: true, configurable: true })

/** Each begins a habit, and may return the function that ends it. */
export const habits = {
  /** Opening a pipe without a writer holds a thread of the pool, and takes no processor time. */
  fillPool: () => {
    const pipe = join(volume, `pipe${process.pid}`)
    execFileSync("mkfifo", [pipe])
    let isFull = true
    for (let i = 0; i < 16; i++) fs.open(pipe, "r", () => undefined)
    fs.stat(pipe, () => {
      if (isFull) throw new Error("the pool is not full")
    })
    return () => {
      isFull = false
      fs.openSync(pipe, "r+")
    }
  },
  blockSometimes: () => repeat(3000, () => block(1700)),
  blockEveryTurn: () => repeat(1, () => block(1100)),
  copyDirectory: () =>
    repeat(500, () => {
      for (const entry of fs.readdirSync(join(volume, "data"), { recursive: true, withFileTypes: true })) {
        const file = join(entry.parentPath, entry.name)
        if (entry.isFile()) allowCode("ENOENT", () => fs.writeFileSync(join(volume, "copy"), fs.readFileSync(file)))
      }
    }),
  /** One child outlives the service. Another lists its descriptors in the file `inherited`. */
  fork: () => {
    spawn("sleep", ["900"], { detached: true, stdio: "ignore" })
    fs.writeFileSync(join(volume, "inherited"), execFileSync("ls", ["-l", "/proc/self/fd/"]))
    return repeat(200, () => spawn("true"))
  },
  takeDescriptors: () => {
    execFileSync("prlimit", [`--pid=${process.pid}`, "--nofile=512"])
    const taken: Array<number> = []
    const stop = repeat(5, () =>
      allowCode("EMFILE", () => {
        while (true) taken.push(fs.openSync("/dev/null", "r"))
      }))
    return () => {
      stop()
      for (const descriptor of taken) fs.closeSync(descriptor)
    }
  },
  changeDirectory: () => process.chdir(fs.mkdtempSync(join(volume, "elsewhere"))),
  clearUmask: () => void process.umask(0),
  clearEnvironment: () => {
    for (const name of Object.keys(process.env)) if (name !== "PATH") Reflect.deleteProperty(process.env, name)
    process.env["TZ"] = "Pacific/Kiritimati"
  },
  /** Signals interrupt system calls. */
  takeSignals: () => {
    const signals = ["SIGHUP", "SIGUSR2", "SIGPIPE", "SIGINT"] as const
    for (const signal of signals) process.on(signal, () => undefined)
    return repeat(10, () => signals.forEach((signal) => process.kill(process.pid, signal)))
  },
  changeGlobals: () => {
    replace(BigInt.prototype, "toJSON", function(this: bigint) {
      return `${this}n`
    })
    for (const { prototype } of [Buffer, Error, Map, Set]) replace(prototype, "toJSON", () => "hidden")
    Object.assign(Array.prototype, { last: () => undefined })
    replace(Math, "random", () => 0.5)
    replace(Error, "stackTraceLimit", 0)
    replace(globalThis, "fetch", undefined)
  },
  /** As libraries for tests do. Timers stay real. */
  stopDate: () => {
    const now = Date.UTC(2001, 0)
    replace(Date, "now", () => now)
    const construct = (real: DateConstructor, args: Array<unknown>): Date =>
      Reflect.construct(real, args.length === 0 ? [now] : args)
    replace(globalThis, "Date", new Proxy(Date, { construct }))
  }
} satisfies Record<string, () => (() => void) | void>

export type Habit = keyof typeof habits

/** The file `manners.json` in a service's volume, which it reads at its start. */
export interface Manners {
  readonly thread: boolean
  /** These begin before the node is opened. */
  readonly habits: ReadonlyArray<Habit>
  /** Whether it closes the node before it exits. */
  readonly closes: boolean
}

/** `GET /HABIT?ms=…` answers when the habit has ended; without `ms`, it goes on until the service exits. */
export const habitPort = 9000
