/** Compiles the meter's native parts, and gives the command that runs Node under them. */
import { needTool, system } from "@distkv/harness"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"

/** Debian's packages. Its valgrind has the headers and libraries for building a tool. */
export const packages: ReadonlyArray<string> = ["valgrind", "gcc", "libc6-dev", "pkg-config"]

const valgrindFlags = [
  "--tool=meter",
  "--quiet",
  "--fair-sched=yes",
  "--vgdb=no",
  // A block must not reach from one function into another.
  "--vex-guest-chase=no",
  "--read-inline-info=no",
  "--px-default=sp-at-mem-access"
]

const v8Flags = [
  // Nothing depends on chance, or runs in the background.
  "--single-threaded --v8-pool-size=1 --random-seed=1 --hash-seed=1",
  // Only young garbage is collected, and at fixed amounts. So code stays at its address, too.
  "--expose-gc --min-semi-space-size=8 --max-semi-space-size=8 --no-allocation-site-pretenuring",
  "--initial-old-space-size=1024 --external-memory-accounted-in-global-limit --no-flush-bytecode --no-memory-reducer",
  // Code reaches its last tier within a short warm-up.
  "--no-turbofan --invocation-count-for-maglev=60 --minimum-invocations-after-ic-update=30",
  "--no-wasm-tier-up --no-wasm-dynamic-tiering",
  // Lua's memory fits into valgrind's address space.
  "--disable-wasm-trap-handler",
  // All code has a name.
  "--no-short-builtin-calls --perf-basic-prof"
].flatMap((line) => line.split(" "))

export const needValgrind = (): void => {
  if (process.platform !== "linux") throw new Error("the meter runs only on Linux")
  const remedy = `apt-get install ${packages.join(" ")}, or use --install`
  for (const tool of ["valgrind", "cc", "pkg-config"]) needTool(tool, remedy)
}

const compile = (source: string, to: string, flags: ReadonlyArray<string>): string => {
  system("cc", "-O2", "-o", to, join(import.meta.dirname, "native", source), ...flags)
  return to
}

const listToolFlags = (): ReadonlyArray<string> => {
  const ask = (...what: ReadonlyArray<string>): string => system("pkg-config", ...what, "valgrind").trim()
  const [arch, libraries] = [ask("--variable=arch"), ask("--libs")]
  // pkg-config does not name this library in all versions that need it.
  const support = join(/-L(\S+)/.exec(libraries)?.[1] ?? "", `libgcc-sup-${arch}-linux.a`)
  return [
    "-static -nostdlib -fno-stack-protector -fno-builtin -u _start",
    `-DVGA_${arch} -DVGO_linux -DVGP_${arch}_linux -Wl,-Ttext-segment=${ask("--variable=valt_load_address")}`,
    ask("--cflags"),
    libraries,
    ...existsSync(support) ? [support] : []
  ].flatMap((line) => line.split(/\s+/))
}

const readCurrentProcessor = (): string => readFileSync("/proc/self/stat", "latin1").split(") ").at(-1)!.split(" ")[36]!

/** Compiles into `folder`. The command takes a script and its arguments, and writes the counts to `countsFile`. */
export const prepareCommand = (folder: string, countsFile: string): readonly [string, ...Array<string>] => {
  const clock = compile("clock.c", join(folder, "clock.so"), ["-shared", "-fPIC"])
  const counter = compile("counter.c", join(folder, "counter"), listToolFlags())
  const variables = [`LD_PRELOAD=${clock}`, "VALGRIND_LAUNCHER=valgrind", "UV_USE_IO_URING=0", "UV_THREADPOOL_SIZE=1"]
  const valgrind = [counter, ...valgrindFlags, `--log-file=${countsFile}`]
  // The threads take turns anyway, which is faster on one processor. No variable of the caller reaches the nodes.
  return ["taskset", "-c", readCurrentProcessor(), "env", "-i", ...variables, ...valgrind, process.execPath, ...v8Flags]
}
