/** A small project of a user, outside the checkout, in which the packed package is installed. */
import { type Command, drawPort, isAlive, readOutput, spawnChild, until, Violation } from "@distkv/harness"
import { once } from "node:events"
import { appendFileSync, cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { delimiter, dirname, join } from "node:path"

const templates = join(import.meta.dirname, "projects")
const commandLimitMs = 900_000
const restartLimitMs = 120_000
/** The grace period that the manual asks for. */
const stopLimitMs = 40_000

/** What `exercise.mjs` answers. */
export const exercised = "open, thread and connect work"

export const expectText = (what: string, actual: string, expected: string | RegExp): void => {
  if (typeof expected === "string" ? actual.trim() === expected : expected.test(actual)) return
  throw new Violation(`${what} gave ${JSON.stringify(actual)}, and not ${String(expected)}`)
}

/** As a user's shell has it: without what npm and Vitest tell their commands, except how to reach the registry. */
const shellVariables = Object.fromEntries(
  Object.entries(process.env).filter(([name]) =>
    !/^(npm_|DISTKV_|VITEST|NODE_(ENV|PATH|COMPILE_CACHE))/i.test(name) ||
    /^npm_config_(registry|cache|cafile|userconfig|globalconfig|proxy|https_proxy|noproxy|strict_ssl)$/i.test(name)
  )
)

export interface Server {
  /** Its working directory. */
  readonly directory: string
  readonly url: string
  readonly post: (path: string) => Promise<string>
  /** Sends SIGTERM, and waits for the end of the process. */
  readonly stop: () => Promise<void>
}

export interface Installation {
  /** A folder in `projects`. */
  readonly template: string
  /** Tools beside those of the template's manifest. */
  readonly tools?: ReadonlyArray<string>
  /** Install `@distkv/promises` instead of `distkv`. */
  readonly isAlone?: true
  readonly usesPnpm?: true
  /** Install the binaries of another system, by the names that npm has for it. */
  readonly system?: { readonly os: string; readonly cpu: string }
  /** Further files, by their names. */
  readonly files?: Readonly<Record<string, string>>
}

export class Project {
  readonly directory: string
  readonly #variables: NodeJS.ProcessEnv

  constructor(directory: string) {
    this.directory = directory
    this.#variables = {
      ...shellVariables,
      PATH: [join(directory, "node_modules", ".bin"), dirname(process.execPath), process.env["PATH"]].join(delimiter),
      NO_COLOR: "1",
      // No tool may report to its makers, or ask them for a newer version.
      DO_NOT_TRACK: "1",
      NEXT_TELEMETRY_DISABLED: "1",
      PM2_DISCRETE_MODE: "true",
      PM2_DISABLE_VERSION_CHECK: "true",
      PM2_HOME: join(directory, ".pm2"),
      npm_config_update_notifier: "false"
    }
  }

  /** `packed` is the folder into which `npm run pack` has written. No package needs its install script. */
  async install(installation: Installation, packed: string): Promise<void> {
    const { files = {}, isAlone, system, template, tools = [], usesPnpm } = installation
    cpSync(join(templates, template), this.directory, { recursive: true })
    for (const [name, text] of Object.entries(files)) this.write(name, text)
    const exercise = readFileSync(join(templates, "exercise.mjs"), "utf8")
    this.write("exercise.mjs", exercise)
    this.write("exercise.cjs", exercise.replace(/^export const /gm, "exports."))
    cpSync(join(templates, "exercise.d.cts"), this.path("exercise.d.cts"))
    const tarball = readdirSync(packed).find((name) => (isAlone ? /^distkv-promises-\d/ : /^distkv-\d/).test(name))
    if (tarball === undefined) throw new Error(`${packed} lacks the package`)
    const installer: Command = usesPnpm
      ? ["npx", "--yes", "pnpm@12.21.0", "add"]
      : ["npm", "install", "--no-audit", "--no-fund", "--prefer-offline"]
    // Only with `--force` does npm install a tool that is not for this system.
    const foreign = system === undefined ? [] : ["--force", `--os=${system.os}`, `--cpu=${system.cpu}`]
    await this.run([...installer, "--ignore-scripts", ...foreign, join(packed, tarball), ...tools])
  }

  path(...names: ReadonlyArray<string>): string {
    return join(this.directory, ...names)
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text)
  }

  /** Fails unless the command ends by itself, with status 0. */
  run(
    command: Command,
    variables: NodeJS.ProcessEnv = {},
    cwd = this.directory,
    limitMs: number = commandLimitMs
  ): Promise<string> {
    const env = { ...this.#variables, ...variables }
    return readOutput(command, { cwd, env, timeout: limitMs, killSignal: "SIGKILL" })
  }

  async expect(command: Command, expected: string | RegExp, cwd?: string): Promise<void> {
    expectText(command.join(" "), await this.run(command, {}, cwd), expected)
  }

  /** Runs a program that calls `exercise`: first until it gets SIGTERM during a job, and then to its end. */
  async expectExercise(command: Command, cwd: string = this.directory): Promise<void> {
    const env = { ...this.#variables, EXERCISE: "stop" }
    const child = spawnChild(command, { cwd, env, stdio: "inherit", timeout: commandLimitMs, killSignal: "SIGKILL" })
    const [status, signal] = await once(child, "exit")
    expectText(`the end of ${command.join(" ")}`, String(signal ?? status), "SIGTERM")
    expectText(command.join(" "), await this.run(command, { EXERCISE: "restart" }, cwd), exercised)
  }

  /** Runs a watcher, and changes its file after each of these outputs but the last. Then it stops the watcher. */
  async expectRestarts(
    command: Command,
    file: string,
    outputs: ReadonlyArray<string>,
    variables: NodeJS.ProcessEnv
  ): Promise<void> {
    const env = { ...this.#variables, ...variables }
    const child = spawnChild(command, { cwd: this.directory, env, stdio: "pipe" })
    const closed = once(child, "close")
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", (text) => output += text)
    try {
      for (const [index, expected] of outputs.entries()) {
        if (index > 0) appendFileSync(this.path(file), "// changed\n")
        await until(`${command.join(" ")} prints ${expected}`, restartLimitMs, () => {
          if (!isAlive(child) || /Error|distkv (warn|error)/.test(output)) throw new Violation(output)
          return output.includes(expected) || undefined
        }, 200)
      }
    } finally {
      child.kill("SIGTERM")
      await closed
    }
  }

  /** Starts a server, which gets its port as `PORT`, and waits until it accepts requests. */
  async serve(command: Command, cwd = this.directory): Promise<Server> {
    const port = await drawPort()
    const env = { ...this.#variables, PORT: String(port), HOST: "127.0.0.1", HOSTNAME: "127.0.0.1" }
    const child = spawnChild(command, { cwd, env, stdio: ["ignore", "pipe", "pipe"] })
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", (text) => output += text)
    // A connection for each request lets every worker of a cluster have its turn.
    const request = (path: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${port}${path}`, {
        method: "POST",
        headers: { "connection": "close", "content-type": "application/json" },
        signal: AbortSignal.timeout(commandLimitMs)
      })
    await until(`${command.join(" ")} serves`, commandLimitMs, async () => {
      if (!isAlive(child)) throw new Violation(`${command.join(" ")} has ended:\n${output}`)
      return await (await request("/api/pid")).text()
    }, 200)
    return {
      directory: cwd,
      url: `http://127.0.0.1:${port}`,
      post: async (path) => {
        const response = await request(path)
        const text = await response.text()
        if (!response.ok) {
          throw new Violation(`${path} gave status ${response.status}: ${text.slice(0, 500)}\n${output}`)
        }
        return text
      },
      stop: async () => {
        child.kill("SIGTERM")
        await until(`${command.join(" ")} ends after SIGTERM`, stopLimitMs, () => !isAlive(child) || undefined)
      }
    }
  }
}
