/** Runs the program as a script would. */
import { assert } from "@effect/vitest"
import { type ChildProcess, spawn } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { root } from "../../Pages.ts"
import commands from "../recorded/commands.json" with { type: "json" }

const program = join(root, "packages/server/bin/distkv.mjs")

/** The variable of each flag, by command. The global flags are those of the empty command. */
const recorded: Record<string, Record<string, string | null>> = commands

export type Flags = Readonly<Record<string, string | number | boolean>>

export interface Call {
  readonly args?: ReadonlyArray<string>
  readonly flags?: Flags
  /** Flags that are given by their variables. */
  readonly variables?: Flags
  readonly env?: Readonly<Record<string, string>>
  readonly status?: number
}

export interface Running {
  readonly output: { stdout: string; stderr: string }
  readonly ended: Promise<number | null>
  readonly child: ChildProcess
}

/** Polls until `holds`. The limit is for a busy machine, and says nothing about speed. */
export const waitUntil = async (holds: () => boolean | Promise<boolean>, explain: () => string): Promise<void> => {
  for (const deadline = performance.now() + 120_000; !await holds(); await setTimeout(20)) {
    if (performance.now() > deadline) assert.fail(explain())
  }
}

export class Shell {
  /** The current directory and the home of all processes. */
  readonly directory = mkdtempSync(join(tmpdir(), "distkv-script-"))
  private readonly started: Array<Running> = []
  private isClosed = false

  spawn(command: string, { args = [], env, flags = {}, variables = {} }: Call): Running {
    assert.isFalse(this.isClosed, "the test has ended")
    const inherited = Object.entries(process.env).filter(([name]) => !/^(DISTKV_|OTEL_|SSH_)|_proxy$/i.test(name))
    const named = Object.entries(variables).map(([flag, value]): [string, string] => {
      const name = recorded[command]?.[flag] ?? recorded[""]?.[flag]
      assert.isString(name, `${command} --${flag} had a variable`)
      return [name!, String(value)]
    })
    const words = Object.entries(flags).flatMap(([flag, value]) => {
      if (value === false) return [`--${flag}=false`]
      return value === true ? [`--${flag}`] : [`--${flag}`, String(value)]
    })
    const own = { HOME: this.directory, NO_COLOR: "1" }
    const child = spawn(process.execPath, [program, ...command.split(" ").filter(Boolean), ...words, ...args], {
      cwd: this.directory,
      env: { ...Object.fromEntries([...inherited, ...named]), ...own, ...env },
      stdio: ["ignore", "pipe", "pipe"]
    })
    const output = { stdout: "", stderr: "" }
    child.stdout.setEncoding("utf8").on("data", (text: string) => output.stdout += text)
    child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr += text)
    const running = { child, output, ended: new Promise<number | null>((resolve) => child.once("close", resolve)) }
    this.started.push(running)
    return running
  }

  /** Checks the exit status, and returns the standard output; after a failure, the standard error. */
  async run(command: string, call: Call = {}): Promise<string> {
    const { ended, output } = this.spawn(command, call)
    const { status = 0 } = call
    assert.strictEqual(await ended, status, `${command}: ${output.stderr}`)
    return status === 0 ? output.stdout : output.stderr
  }

  /** Starts a command that runs until it is stopped, and waits until it has printed `text`. */
  async start(command: string, call: Call, text: string): Promise<Running> {
    const running = this.spawn(command, call)
    const { child, output } = running
    const explain = () => `${command} did not print ${text}: ${output.stdout}${output.stderr}`
    await waitUntil(() => output.stdout.includes(text) || child.exitCode !== null, explain)
    assert.include(output.stdout, text, explain())
    return running
  }

  /** Stops all processes. SIGTERM lets the demo stop its own. */
  async close(): Promise<void> {
    this.isClosed = true
    await Promise.all(this.started.map(stop))
    rmSync(this.directory, { recursive: true, force: true })
  }
}

export const stop = ({ child, ended }: Running): Promise<number | null> => {
  child.kill("SIGTERM")
  return ended
}
