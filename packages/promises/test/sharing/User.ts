/** Another process that uses a data directory. */
import { end, isAlive, pidOf, spawnChild, until } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import type { connect, DistKv, NodeOptions, open } from "../../src/index.ts"

/** What a function finds in that process. */
export interface Kit {
  readonly open: typeof open
  readonly connect: typeof connect
  /** Evaluates the package a second time, as a bundler or a hot reload does. */
  readonly loadCopy: () => Promise<Pick<Kit, "open" | "connect">>
  readonly logged: Array<string>
  kv: DistKv
}

export interface Order {
  readonly id: number
  readonly source: string
  readonly args: ReadonlyArray<unknown>
}

type Answer = { readonly id: number; readonly value?: unknown; readonly error?: { readonly message: string } }

export class User {
  readonly child: ChildProcess
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>()
  #lastId = 0

  constructor(env: NodeJS.ProcessEnv = {}, flags: ReadonlyArray<string> = []) {
    this.child = spawnChild([process.execPath, ...flags, join(import.meta.dirname, "../children/user.ts")], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      env: { ...process.env, ...env }
    })
    this.child.on("message", ({ error, id, value }: Answer) => {
      if (error === undefined) this.#waiting.get(id)?.resolve(value)
      else this.#waiting.get(id)?.reject(Object.assign(new Error(error.message), error))
      this.#waiting.delete(id)
    })
    this.child.on("exit", () => this.#waiting.forEach(({ reject }) => reject(new Error("the process has ended"))))
  }

  get pid(): number {
    return pidOf(this.child)
  }

  /** Runs the function there. It can use only its arguments, which travel as JSON, like its result. */
  run<Args extends Array<unknown>, A>(f: (kit: Kit, ...args: Args) => A, ...args: Args): Promise<Awaited<A>> {
    const answer = Promise.withResolvers<unknown>()
    this.#waiting.set(++this.#lastId, answer)
    this.child.send({ id: this.#lastId, source: f.toString(), args } satisfies Order)
    return answer.promise as Promise<Awaited<A>>
  }

  /** Opens a handle there, which is shared by default, and returns its `url`. */
  open(options: NodeOptions): Promise<string | null> {
    return this.run(async (kit, given) => {
      kit.kv = await kit.open({ shared: true, log: ({ message }) => void kit.logged.push(message), ...given })
      return kit.kv.url
    }, options)
  }

  close(): Promise<void> {
    return this.run(({ kv }) => kv.close())
  }

  kill(): Promise<void> {
    return end(this.child)
  }

  /** Ends the process by `process.exit`, without closing anything. */
  async exit(): Promise<void> {
    if (!isAlive(this.child)) return
    const exited = once(this.child, "exit")
    this.child.kill("SIGCONT")
    this.child.disconnect()
    await exited
  }
}

/** A user that ends with the test. */
export const startUser = (...args: ConstructorParameters<typeof User>): User => {
  const user = new User(...args)
  onTestFinished(() => user.exit())
  return user
}

export const startOwner = async (options: NodeOptions, env?: NodeJS.ProcessEnv): Promise<User> => {
  const user = startUser(env)
  await user.open(options)
  return user
}

/** The flags with which `distkv start` takes free ports. */
export const anyPorts: ReadonlyArray<string> = ["--http", "127.0.0.1:0", "--raft", "127.0.0.1:0"]

/** The content of `operator.socket`. */
export const readSocket = (dataDir: string): { readonly path: string; readonly pid: number } =>
  JSON.parse(readFileSync(join(dataDir, "operator.socket"), "utf8"))

export const awaitOwner = (dataDir: string, pid: number): Promise<true> =>
  until(`process ${pid} runs the node`, 60_000, () => readSocket(dataDir).pid === pid || undefined)
