/** Child processes, for tests that kill the process under test. */
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { inject } from "vitest"

const start = (script: string, args: ReadonlyArray<string>): ChildProcess =>
  spawn(process.execPath, [join(inject("bundledChildren"), script.replace(/\.ts$/, ".mjs")), ...args], {
    stdio: ["ignore", "pipe", "pipe"]
  })

/** A child process, which is killed when the scope closes. */
const child = (script: string, args: ReadonlyArray<string>) =>
  Effect.acquireRelease(
    Effect.sync(() => start(script, args)),
    (running) => Effect.sync(() => running.kill("SIGKILL"))
  )

const textOf = async (stream: NodeJS.ReadableStream | null): Promise<string> => {
  let text = ""
  if (stream !== null) { for await (const part of stream) text += String(part) }
  return text
}

/** A child's exit status and output. */
export interface ChildResult {
  readonly code: number | null
  readonly signal: string | null
  readonly stdout: string
  readonly stderr: string
}

export const runChild = (script: string, args: ReadonlyArray<string>): Effect.Effect<ChildResult> =>
  Effect.scoped(
    Effect.flatMap(child(script, args), (running) =>
      Effect.promise(async () => {
        const closed = once(running, "close")
        const [stdout, stderr] = await Promise.all([textOf(running.stdout), textOf(running.stderr)])
        await closed
        return { code: running.exitCode, signal: running.signalCode, stdout, stderr }
      }))
  )

/** Runs a child until `enough` accepts the lines read so far, kills it, and returns all lines that it wrote. */
export const runUntil = (
  script: string,
  args: ReadonlyArray<string>,
  enough: (lines: ReadonlyArray<string>) => boolean
) =>
  Effect.scoped(
    Effect.flatMap(child(script, args), (running) =>
      Effect.promise(async () => {
        const lines: Array<string> = []
        const errors = textOf(running.stderr)
        const closed = once(running, "close")
        for await (const line of createInterface({ input: running.stdout! })) {
          lines.push(line)
          if (enough(lines)) running.kill("SIGKILL")
        }
        await closed
        if (running.signalCode !== "SIGKILL") throw new Error(`the child ended by itself: ${await errors}`)
        return lines
      }))
  )

/** Starts a process that keeps the directory open. The returned effect kills it. */
export const holdOpen = Effect.fnUntraced(function*(directory: string) {
  const running = yield* child("hold.ts", [directory])
  yield* Effect.promise(async () => {
    await Promise.race([
      once(running.stdout!, "data"),
      once(running, "close").then(async () => {
        throw new Error(`the child did not open the directory: ${await textOf(running.stderr)}`)
      })
    ])
  })
  return Effect.promise(async () => {
    const closed = once(running, "close")
    running.kill("SIGKILL")
    await closed
  })
})
