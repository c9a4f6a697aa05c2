import type { Bytes, Request } from "../protocol/Bytes.ts"
import { LimitExceeded, maxLineBytes, maxLoadedScriptBytes } from "../protocol/Limits.ts"
import { fail, type Reply } from "../protocol/Reply.ts"
import { Interpreter, type Invocation } from "../scripting/Interpreter.ts"
import { InterpreterKeeper } from "../scripting/InterpreterKeeper.ts"
import { type LogLevel, type ScriptHost, sha1 } from "../scripting/libraries/Redis.ts"
import { isCrash } from "../scripting/LuaInstance.ts"
import { findLuaLimits } from "../scripting/LuaLimits.ts"
import { Client, scriptClientId } from "./Client.ts"
import { type Command, fitsArity } from "./Command.ts"
import type { ServerState } from "./ServerState.ts"

const [maxLogLines, maxLogLineLength] = [100, 1024]
const knownFlags = new Set(["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"])

/** The flags in a first line such as `#!lua flags=no-writes`, or undefined if there is no such line. */
const parseShebang = (source: Bytes): ReadonlyArray<string> | undefined => {
  if (!source.startsWith("#!")) return undefined
  if (!source.slice(0, maxLineBytes).includes("\n")) fail("Invalid script shebang")
  const [engine, ...options] = source.slice(0, source.indexOf("\n")).trimEnd().split(/\s+/)
  if (engine !== "#!lua") fail(`Unexpected engine in script shebang: ${engine}`)
  return options.flatMap((option) => {
    if (!option.startsWith("flags=")) fail(`Unknown lua shebang option: ${option}`)
    const flags = option === "flags=" ? [] : option.slice("flags=".length).split(",")
    return flags.map((flag) => knownFlags.has(flag) ? flag : fail(`Unexpected flag in script shebang: ${flag}`))
  })
}

/** Loads and runs scripts, and decides which of their commands are allowed. Lua starts with the first script. */
export class ScriptRunner implements ScriptHost {
  /** A script has its own database and protocol. */
  readonly caller: Client
  private readonly server: ServerState
  private readonly keeper = new InterpreterKeeper(() => this.startInterpreter())
  private isReadOnly = false
  /** Once a script has written, it gets no `OOM`, which would leave its work half done. */
  private ignoresMemory = false
  private logLines = 0

  constructor(server: ServerState) {
    this.server = server
    this.caller = new Client(server, scriptClientId, {})
  }

  /** Returns the script's SHA-1. */
  load(source: Bytes): Bytes {
    const { keyspace } = this.server
    const sha = sha1(source)
    if (keyspace.scripts.has(sha)) return sha
    parseShebang(source)
    this.withInterpreter((interpreter) => interpreter.compile(sha, source))
    this.unloadDownTo(Math.max(maxLoadedScriptBytes - source.length, 0))
    this.caller.db.change(["addScript", sha, source])
    return sha
  }

  flush(): void {
    this.unloadDownTo(0)
  }

  run(client: Client, invocation: Invocation, readOnly: boolean): Reply {
    const flags = parseShebang(invocation.source)
    if (flags !== undefined && !flags.includes("no-writes")) {
      if (readOnly) fail("Can not execute a script with write flag using *_ro command.")
      if (!flags.includes("allow-oom")) this.server.memory.requireRoom()
    }
    this.isReadOnly = flags?.includes("no-writes") ?? readOnly
    this.ignoresMemory = flags !== undefined
    this.logLines = 0
    this.caller.db = client.db
    this.caller.protocol = 2
    return this.withInterpreter((interpreter) => interpreter.run(invocation))
  }

  call(request: Request): Reply {
    return this.server.runNested(this.caller, this.admit(request), request)
  }

  log(level: LogLevel, message: Bytes): void {
    if (this.logLines++ >= maxLogLines) return
    const text = Buffer.from(message.slice(0, maxLogLineLength), "latin1").toString()
    this.server.options.host.log(level, `A Redis script logged ${JSON.stringify(text)}`)
  }

  private admit(request: Request): Command {
    const command = this.server.table.findCommand(request)
    if (command === undefined) {
      this.server.logUnknown(request)
      return fail("Unknown Redis command called from script")
    }
    if (!fitsArity(command, request)) fail("Wrong number of args calling Redis command from script")
    if (command.flags.includes("noScript")) fail("This Redis command is not allowed from script")
    if (command.access === "none" || command.access === "reads") return command
    if (this.isReadOnly) fail("Write commands are not allowed from read-only scripts.")
    if (!this.ignoresMemory) this.server.memory.admit(this.caller.db, command, request)
    this.ignoresMemory ||= command.access !== "publishes"
    return command
  }

  /** Forgets random scripts. Clients send a script again when they get `NOSCRIPT`. */
  private unloadDownTo(bytes: number): void {
    const { keyspace, pick } = this.server
    const { names } = keyspace.scripts
    while (keyspace.scriptBytes > bytes) this.caller.db.change(["deleteScript", names[pick(names.length)]!])
  }

  private startInterpreter(): Interpreter {
    const { budget, options, pick, timeLimit } = this.server
    return new Interpreter(this, findLuaLimits(timeLimit, budget, options.maxMemory), () => pick(2 ** 31))
  }

  private withInterpreter<Result>(use: (interpreter: Interpreter) => Result): Result {
    try {
      return this.keeper.use(this.server.keyspace.now, use)
    } catch (error) {
      throw isCrash(error) ? new LimitExceeded("The script exceeded the stack of Lua") : error
    }
  }
}
