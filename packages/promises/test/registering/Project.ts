/** A user's project, in which this checkout stands for the installed `distkv`. Its processes end with the test. */
import { distkvPackage, drawPort, end, spawnChild, until } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { onTestFinished } from "vitest"
import { makeDirectory } from "../Stores.ts"

type Variables = Readonly<Record<string, string>>

export interface Running {
  readonly child: ChildProcess
  readonly output: { stdout: string; stderr: string }
  /** The exit status, or the signal. */
  readonly ended: Promise<unknown>
  /** Waits until either stream has this text. */
  readonly prints: (text: string) => Promise<unknown>
}

const packages = join(import.meta.dirname, "..", "..", "..")

export const register = ["--import", "distkv/register"] as const

/** The first line of a program: a client that does not connect again. */
export const client =
  'const redis = new (await import("ioredis")).Redis(process.env.REDIS_URL, { retryStrategy: null })'

export class Project {
  readonly folder: string = makeDirectory()
  readonly port: number
  /** The address of Redis, for the node and for the program. */
  readonly redis: Variables

  private constructor(port: number) {
    this.port = port
    this.redis = { DISTKV_REDIS: `127.0.0.1:${port}`, REDIS_URL: `redis://127.0.0.1:${port}` }
  }

  static async make(files: Variables = {}): Promise<Project> {
    const project = new Project(await drawPort())
    mkdirSync(project.path("node_modules"))
    symlinkSync(distkvPackage, project.path("node_modules/distkv"), "junction")
    symlinkSync(join(packages, "promises/node_modules/ioredis"), project.path("node_modules/ioredis"), "junction")
    project.write({ "count.mjs": `${client}\nconsole.log(await redis.incr("n"))\nawait redis.quit()`, ...files })
    return project
  }

  path(name: string): string {
    return join(this.folder, name)
  }

  write(files: Variables): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true })
      writeFileSync(this.path(name), text)
    }
  }

  /** Starts Node with these arguments. */
  start(args: ReadonlyArray<string>, variables: Variables = this.redis): Running {
    const inherited = Object.entries(process.env).filter(([name]) => !/^(DISTKV_|REDIS_)/.test(name))
    const env = { ...Object.fromEntries(inherited), NO_COLOR: "1", ...variables }
    const child = spawnChild([process.execPath, ...args], { cwd: this.folder, env, stdio: "pipe" })
    onTestFinished(() => end(child))
    const output = { stdout: "", stderr: "" }
    child.stdout!.setEncoding("utf8").on("data", (text: string) => output.stdout += text)
    child.stderr!.setEncoding("utf8").on("data", (text: string) => output.stderr += text)
    const prints = (text: string) =>
      until(`the output ${text}`, 60_000, () => {
        if (output.stdout.includes(text) || output.stderr.includes(text)) return true
        throw new Error(output.stdout + output.stderr)
      })
    return {
      child,
      output,
      prints,
      ended: once(child, "close").then(([status, signal]: Array<unknown>) => status ?? signal)
    }
  }

  async run(args: ReadonlyArray<string>, variables?: Variables): Promise<Running["output"] & { status: unknown }> {
    const { ended, output } = this.start(args, variables)
    return { status: await ended, ...output }
  }
}
