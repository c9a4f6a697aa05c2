/** Tests the program among the descriptors, pipes and signals of a shell, against a node in this process. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { HttpServer } from "@distkv/server"
import { assert, layer } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { spawn, spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { issue } from "../network/Certificates.ts"
import { patience, programFile, runProgram, temporaryDirectory, testLimitMs, within } from "./TestNode.ts"

/** Runs a script of bash in an empty directory and a process group of its own. `distkv` in it is the program. */
const bash = Effect.fnUntraced(function*(script: string, files: Readonly<Record<string, string>> = {}) {
  const cwd = yield* temporaryDirectory
  const launcher = `#!/bin/sh\nexec '${process.execPath}' '${programFile}' "$@"\n`
  for (const [name, text] of Object.entries({ distkv: launcher, ...files })) {
    fs.writeFileSync(path.join(cwd, name), text, { mode: 0o755 })
  }
  const env = { PATH: `${cwd}:${process.env["PATH"]}`, DISTKV_ENDPOINT: (yield* HttpServer).url, DISTKV_TIMEOUT: "60s" }
  let output = ""
  const ended = Effect.callback<string>((resume) => {
    const child = spawn("bash", ["-c", script], { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] })
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (piece: Buffer) => output += piece.toString())
    child.on("close", () => resume(Effect.succeed(output)))
    return Effect.sync(() => void process.kill(-child.pid!, "SIGKILL"))
  })
  return yield* within("the script ends", patience, ended, () => output)
}, Effect.scoped)

const awaitFile = (file: string) => `until [ -e ${file} ]; do sleep 0.02; done`

const isLinux = process.platform === "linux"
const hasOwnPids = isLinux && spawnSync("unshare", ["-rpf", "true"]).status === 0

const node = HttpServer.layerBound({ port: 0 }).pipe(Layer.provideMerge(DistKvLayer.memory))

layer(node, { excludeTestServices: true })("in a shell", (it) => {
  it.effect("a value that does not fit into the output file is a failure", () =>
    Effect.gen(function*() {
      yield* (yield* DistKv).set("large", new Uint8Array(600_000))
      assert.match(yield* bash("ulimit -f 500; distkv get large > copy; echo $?"), /standard output: EFBIG.*\n1\n$/)
    }), testLimitMs)

  it.effect("input that cannot be read is not an empty value", () =>
    Effect.gen(function*() {
      const output = yield* bash("distkv set input - < .; distkv set input - <&-; distkv set input - < /dev/null")
      assert.match(output, /^distkv: .* input: EISDIR.*\ndistkv: .* input: it is closed.*\ncreated at/)
    }), testLimitMs)

  it.effect.runIf(isLinux)(
    "a backup to any name of a standard stream contains no messages",
    () =>
      Effect.gen(function*() {
        const output = yield* bash(
          `distkv backup plain &> /dev/null; distkv backup /dev/stdout 2>&1 | cmp - plain
         distkv backup /dev/fd/2 2> second; cmp second plain`
        )
        assert.match(output, /^on standard error: \d+ keys?.*\n$/)
      }),
    testLimitMs
  )

  it.effect.runIf(isLinux)(
    "watch ends with the reader of its pipe or socket, without another change",
    () =>
      Effect.gen(function*() {
        yield* (yield* DistKv).set("deploy", "ready")
        assert.match(yield* bash("distkv watch deploy --initial | head -n 1; echo ${PIPESTATUS[0]}"), /ready\n0\n$/)
        // A program that is started by Node writes to a socket.
        const { status } = yield* runProgram(["watch", "quiet", "--endpoint", (yield* HttpServer).url], {
          unread: true
        })
        assert.strictEqual(status, 0)
      }),
    testLimitMs
  )

  it.effect.runIf(isLinux)(
    "run passes SIGUSR1 on after it has restarted with the options for V8",
    () =>
      Effect.gen(function*() {
        // A further descriptor, as the test's runner may have inherited one, would prevent that restart.
        const output = yield* bash(
          `for fd in $(ls /proc/$$/fd); do [ $fd -gt 2 ] && exec {fd}>&-; done
         DISTKV_REDIS=127.0.0.1:0 distkv run --data-dir store -- '${process.execPath}' service.cjs 2> log &
         ${awaitFile("started")}; grep -c max-semi-space-size /proc/$!/cmdline; kill -USR1 $!; wait $!; echo $?`,
          {
            "service.cjs": `process.on("SIGUSR1", () => process.exit(42))
            require("node:fs").writeFileSync("started", "")
            setInterval(() => {}, 1000)`
          }
        )
        assert.strictEqual(output, "1\n42\n")
      }),
    testLimitMs
  )

  it.effect.runIf(hasOwnPids)(
    "watch opens no debugger at SIGUSR1, and ends at SIGTERM as process 1",
    () =>
      Effect.gen(function*() {
        yield* (yield* DistKv).set("first", "1")
        const output = yield* bash(
          `NODE_OPTIONS=--inspect-port=127.0.0.1:0 unshare -rpf --kill-child distkv watch first --initial > out &
         until [ -s out ]; do sleep 0.02; done; watch=$(pgrep -P $!)
         kill -USR1 $watch; distkv set first 2 > /dev/null; until grep -q set out; do sleep 0.02; done
         kill -TERM $watch; wait $!; echo $?`
        )
        assert.strictEqual(output, "143\n")
      }),
    testLimitMs
  )

  it.effect("a CA file can be a pipe, also for a command that makes several clients", () =>
    Effect.gen(function*() {
      const { cert } = yield* issue({ isAuthority: true })
      const bench = "distkv bench --duration 1ms --warm-up 0s --clients 1 --ca-file <(cat ca)"
      assert.match(yield* bash(bench, { ca: cert }), /^1 clients for /)
    }), testLimitMs)

  it.effect.runIf(isLinux)(
    "the command of lock gets the caller's descriptors and variables",
    () =>
      Effect.gen(function*() {
        const job = `cat <&3 >&9; cat <&12; cd /proc/$$/fd; echo *; echo "$DISTKV_TIMEOUT"`
        const output = yield* bash(
          `run() { "$@" bash -c "$(cat job)" 3< <(echo three) 9>&1 12<<< twelve; }
         run > direct; run distkv lock a -- | tee guarded; cmp direct guarded`,
          { job }
        )
        assert.match(output, /^three\ntwelve\n[\d ]+\n60s\n$/)
      }),
    testLimitMs
  )

  it.effect.runIf(isLinux)(
    "lock refuses a variable that it would change, and explains a script with CRLF",
    () =>
      Effect.gen(function*() {
        const output = yield* bash("NAME=$'\\344' distkv lock b -- true; echo $?; distkv lock b -- job; echo $?", {
          job: "#!/bin/sh\r\ntrue\r\n"
        })
        assert.match(output, /^distkv: the variable NAME is not UTF-8.*\n2\ndistkv: .*"job".* CRLF.*\n127\n$/)
      }),
    testLimitMs
  )

  it.effect("reload signals reach the command, and not its workers", () =>
    Effect.gen(function*() {
      const service = `sleep 300 & worker=$!
        for signal in HUP USR1 USR2; do
          trap "touch $signal" $signal; kill -$signal $PPID; ${awaitFile("$signal")}
        done
        kill -TERM $worker; wait $worker; kill -l $?`
      assert.strictEqual(yield* bash("distkv elect c v -- bash service", { service }), "TERM\n")
    }), testLimitMs)

  it.effect("Ctrl-C stops a loop around lock", () =>
    Effect.gen(function*() {
      const loop = `for step in 1 2; do distkv lock d -- sh -c "echo $step; kill -INT -$$; exec sleep 300"; done`
      assert.strictEqual(yield* bash(loop), "1\n")
    }), testLimitMs)

  it.effect.runIf(isLinux)("a job below nohup survives SIGHUP", () =>
    Effect.gen(function*() {
      // Signals are handled in order, so SIGHUP has been handled once SIGUSR2 comes back.
      const job = `trap 'touch $1' USR2; kill -HUP $PPID $$; kill -USR2 $PPID; ${awaitFile("$1")}; echo $1`
      const output = yield* bash(
        `nohup distkv lock e -- sh job direct
         nohup bash -c 'distkv lock e -- sh job script; true'
         distkv lock e --nohup -- sh job flag`,
        { job }
      )
      assert.strictEqual(output, "direct\nscript\nflag\n")
    }), testLimitMs)
})
