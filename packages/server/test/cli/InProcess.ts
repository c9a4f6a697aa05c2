/** Runs the command line in this process, with its own variables and output. */
import { ConfigProvider, Effect } from "effect"
import { Completions } from "effect/cli"
import { command, run } from "../../src/cli/Program.ts"
import { OutputStream, StandardStreams } from "../../src/cli/streams/OutputStream.ts"

interface Options {
  readonly env?: Readonly<Record<string, string>>
  readonly isTerminal?: boolean
  /** The error code with which every write to a stream fails. */
  readonly failing?: { readonly stdout?: string; readonly stderr?: string }
}

const capture = (isTerminal: boolean, code: string | undefined) => {
  const chunks: Array<Uint8Array> = []
  const stream = new OutputStream({
    descriptor: undefined,
    isTerminal,
    send: (chunk, done) => {
      if (code !== undefined) return done(Object.assign(new Error(code), { code }))
      chunks.push(Buffer.from(chunk))
      done()
    }
  })
  return { stream, text: () => Buffer.concat(chunks).toString() }
}

/** Not for commands that handle signals, read standard input, or end the process. */
export const runInProcess = Effect.fnUntraced(function*(args: ReadonlyArray<string>, options: Options = {}) {
  const { env = {}, failing = {}, isTerminal = false } = options
  const [stdout, stderr] = [capture(isTerminal, failing.stdout), capture(isTerminal, failing.stderr)]
  const status = yield* run(args).pipe(
    Effect.provideService(StandardStreams, { stdout: stdout.stream, stderr: stderr.stream }),
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env }))
  )
  return { status, stdout: stdout.text(), stderr: stderr.text() }
})

interface Leaf {
  readonly path: ReadonlyArray<string>
  readonly descriptor: Completions.CommandDescriptor
}

const listLeaves = (descriptor: Completions.CommandDescriptor, path: ReadonlyArray<string>): ReadonlyArray<Leaf> =>
  descriptor.subcommands.length === 0
    ? [{ path, descriptor }]
    : descriptor.subcommands.flatMap((sub) => listLeaves(sub, [...path, sub.name]))

/** Every command without subcommands. */
export const commands: ReadonlyArray<Leaf> = listLeaves(Completions.fromCommand(command), [])

export const hasVariable = ({ description }: Completions.FlagDescriptor): boolean =>
  description?.includes("[env: ") === true
