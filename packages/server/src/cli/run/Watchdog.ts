/** Kills the command and its children if `run` dies, even by SIGKILL. They would go on without their Redis. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"

/**
 * Reads lines of process ids. If its input ends before the line "done", it suspends the last ones and all below them,
 * so that none can start another unseen, and kills them.
 */
const script = `
trap '' HUP INT QUIT TERM USR1 USR2 PIPE
while read -r line; do [ "$line" = done ] && exit; found=$line; done
[ -n "$found" ] || exit
list() {
  [ -r /proc/self/stat ] || { ps -A -o pid= -o ppid=; return; }
  for file in /proc/[0-9]*/stat; do
    read -r stat < "$file" && set -- \${stat##*) } && echo "\${stat%% *} $2"
  done
}
while [ -n "$found" ]; do
  kill -s STOP $found
  all="$all $found"
  found=$(list | while read -r pid parent; do
    case " $all " in (*" $pid "*) ;; (*" $parent "*) printf '%s ' "$pid" ;; esac
  done)
done
kill -s KILL $all
echo "distkv: distkv run has died, so its command was killed" >&3`

/** The result names the processes to kill, in place of the earlier ones. The watchdog is added to `helpers`. */
export const startWatchdog = Effect.fnUntraced(function*(
  helpers: Set<number>
): Effect.fn.Return<(pids: ReadonlyArray<number>) => void, never, Scope.Scope> {
  // The system itself ends the processes of a job on Windows, and those of a container with its process 1.
  if (process.platform === "win32" || process.pid === 1) return () => undefined
  const fork = Effect.runForkWith(yield* Effect.context())
  const start = Effect.sync(() => {
    const child = spawn("/bin/sh", ["-c", script], {
      detached: true,
      env: { PATH: "/bin:/usr/bin" },
      stdio: ["pipe", "ignore", "ignore", 2]
    })
    if (child.pid !== undefined) helpers.add(child.pid)
    child.on("error", ({ message }) => {
      fork(Effect.logWarning(`if this process is killed, the command will keep running: ${message}`))
    })
    // A write fails only if the watchdog is gone, and then there is nothing to tell it.
    return child.stdin!.on("error", () => undefined)
  })
  const input = yield* Effect.acquireRelease(
    start,
    (input) => Effect.callback<void>((resume) => void input.end("done\n", () => resume(Effect.void)))
  )
  let told = ""
  return (pids) => {
    const line = `${pids.join(" ")}\n`
    if (line !== told) input.write(told = line)
  }
})
