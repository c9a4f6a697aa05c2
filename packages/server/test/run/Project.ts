/** A folder with a service, in which tests start `distkv run`. */
import { isAlive, pidOf, programFile, spawnChild, until, Violation } from "@distkv/harness"
import { type ChildProcess, spawnSync } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { onTestFinished } from "vitest"

/** The time limit for events that must happen. It says nothing about speed. */
export const patienceMs = 120_000

export const hasOwnPids: boolean = spawnSync("unshare", ["-rpf", "--mount-proc", "true"]).status === 0

/** True unless the process has ended. Nobody may collect the status of an orphan in a container. */
export const isRunning = (pid: number): boolean => {
  try {
    return !/\) Z /.test(fs.readFileSync(`/proc/${pid}/stat`, "latin1"))
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return false
    throw error
  }
}

export const listChildren = (pid: number): ReadonlyArray<number> =>
  fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").split(" ").filter((word) => word !== "").map(Number)

/** A script of bash in a process group of its own. */
export class Started {
  readonly child: ChildProcess
  readonly pid: number
  stdout = ""
  stderr = ""
  #isClosed = false

  constructor(script: string, cwd: string, env: NodeJS.ProcessEnv) {
    this.child = spawnChild(["bash", "-c", script], { cwd, env, detached: true })
    this.pid = pidOf(this.child)
    this.child.stdout!.setEncoding("utf8").on("data", (text: string) => this.stdout += text)
    this.child.stderr!.setEncoding("utf8").on("data", (text: string) => this.stderr += text)
    this.child.on("close", () => this.#isClosed = true)
  }

  /** Waits for a match in either output, and returns its first group. */
  async awaitText(pattern: RegExp): Promise<string> {
    return await this.#until(`the output has ${pattern}`, () => {
      const found = pattern.exec(this.stdout) ?? pattern.exec(this.stderr)
      if (found === null && this.#isClosed) throw new Violation("the script has ended")
      return found === null ? undefined : found[1] ?? ""
    })
  }

  /** Waits for a process of `service.mjs`, and returns its id. */
  async awaitService(name: string = "service"): Promise<number> {
    return Number(await this.awaitText(new RegExp(`${name} runs as (\\d+)\\s`)))
  }

  /** The lines in which services have reported signals. */
  get signals(): ReadonlyArray<string> {
    return this.stdout.match(/[a-z]+ got SIG\w+/g) ?? []
  }

  /** Waits until no process has the output open any more. Returns the status, or the signal. */
  async ended(): Promise<number | string | null> {
    await this.#until("the script ends", () => this.#isClosed || undefined)
    return this.child.exitCode ?? this.child.signalCode
  }

  /** Kills the whole group. A service in another group ends when its folder is gone. */
  async kill(): Promise<void> {
    if (!isAlive(this.child)) return
    const exited = once(this.child, "exit")
    process.kill(-this.pid, "SIGKILL")
    await exited
  }

  #until<A>(condition: string, poll: () => A | undefined): Promise<A> {
    return until(condition, patienceMs, poll).catch((cause: unknown) => {
      throw new Error(`expected that ${condition}:\n${this.stdout}${this.stderr}`, { cause })
    })
  }
}

export class Project {
  readonly folder: string = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "distkv-run-")))
  readonly #started: Array<Started> = []

  constructor(files: Readonly<Record<string, string>> = {}) {
    fs.cpSync(join(import.meta.dirname, "programs"), this.folder, { recursive: true })
    this.write({ "bin/distkv": `#!/bin/sh\nexec '${process.execPath}' '${programFile}' "$@"\n`, ...files })
    onTestFinished(async () => {
      await Promise.all(this.#started.map((started) => started.kill()))
      fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 })
    })
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(join(this.folder, name)), { recursive: true })
      fs.writeFileSync(join(this.folder, name), text, { mode: 0o755 })
    }
  }

  has(name: string): boolean {
    return fs.existsSync(join(this.folder, name))
  }

  /** Lets these processes of `service.mjs` end. */
  finish(...names: ReadonlyArray<string>): void {
    for (const name of names) this.write({ [`${name}.finish`]: "" })
  }

  /** Redis gets any free port, unless `env` says otherwise. */
  start(script: string, env: NodeJS.ProcessEnv = {}): Started {
    const started = new Started(script, this.folder, {
      PATH: [join(this.folder, "bin"), dirname(process.execPath), process.env["PATH"]].join(":"),
      HOME: this.folder,
      DISTKV_SOURCES: process.env["DISTKV_SOURCES"],
      DISTKV_REDIS: "127.0.0.1:0",
      npm_config_update_notifier: "false",
      ...env
    })
    this.#started.push(started)
    return started
  }

  /** Runs a script to its end. */
  async run(script: string, env?: NodeJS.ProcessEnv) {
    const started = this.start(script, env)
    started.child.stdin!.end()
    return { status: await started.ended(), stdout: started.stdout, stderr: started.stderr }
  }
}
