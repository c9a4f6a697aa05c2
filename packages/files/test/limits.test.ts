import { assert, it } from "vitest"
import { findContainerMemory, readDescriptorLimit } from "../src/ProcessLimits.ts"

type Files = Readonly<Record<string, string | number>>

const machineBytes = 8000
const none = "9223372036854771712"
const readFrom = (files: Files) => (path: string): string => path in files ? `${files[path]}\n` : ""

const version1 = (root: string, files: Files): Files => ({
  "/proc/self/cgroup": "5:cpu:/other\n4:memory:/task/app\n0::/",
  "/proc/self/mountinfo": `1 1 0:1 / /cpu rw - cgroup cgroup rw,cpu\n2 1 0:2 ${root} /g rw - cgroup cgroup rw,memory`,
  ...files
})

const version2 = (path: string, files: Files): Files => ({
  "/proc/self/cgroup": `0::${path}`,
  "/proc/self/mountinfo": "1 1 0:1 / /g rw shared:4 - cgroup2 cgroup2 rw",
  ...files
})

const nested = (task: string | number, app: string | number): Files =>
  version2("/task/app", { "/g/task/memory.max": task, "/g/task/app/memory.max": app })

const cases: ReadonlyArray<readonly [string, Files, limit: number, cgroup?: string, isInherited?: boolean]> = [
  ["its own limit", nested(900, 500), 500, "/g/task/app"],
  ["a parent's limit", nested(500, "max"), 500, "/g/task", true],
  ["a parent's lower limit", nested(500, 900), 500, "/g/task", true],
  ["the same limit twice", nested(500, 500), 500, "/g/task"],
  ["a limit above the machine's memory", nested("max", 9000), Infinity, "/g/task/app"],
  ["a cgroup without the controller", version2("/task/app", { "/g/task/memory.max": 500 }), 500, "/g/task", true],
  ["a namespace and a reservation", version2("/", { "/g/memory.max": 500, "/g/memory.low": 100 }), 500, "/g"],
  ["a lower limit for throttling", version2("/", { "/g/memory.max": 500, "/g/memory.high": 400 }), 400, "/g"],
  ["only such a limit", version2("/", { "/g/memory.max": "max", "/g/memory.high": 400 }), 400, "/g"],
  ["no readable mounts", { "/proc/self/cgroup": "0::/", "/sys/fs/cgroup/memory.max": 500 }, 500, "/sys/fs/cgroup"],
  [
    "a reservation",
    version1("/task/app", { "/g/memory.limit_in_bytes": 2000, "/g/memory.soft_limit_in_bytes": 250 }),
    2000,
    "/g"
  ],
  [
    "a parent that the mount hides",
    version1("/task/app", { "/g/memory.limit_in_bytes": none, "/g/memory.stat": "hierarchical_memory_limit 500" }),
    500,
    "/g",
    true
  ],
  [
    "only the machine's cgroup",
    version1("/", { "/g/memory.limit_in_bytes": none, "/g/cgroup.sane_behavior": 0 }),
    Infinity
  ],
  ["another system", {}, Infinity]
]

it.for(cases)("finds the container's memory with %s (I212)", ([, files, limitBytes, cgroup, isInherited = false]) => {
  const statFile = cgroup && `${cgroup}/memory.stat`
  assert.deepEqual(findContainerMemory(undefined, readFrom(files), machineBytes), { limitBytes, isInherited, statFile })
})

it("a given limit wins, and counts the process's own cgroup", () => {
  assert.deepEqual(
    findContainerMemory(700, readFrom(nested(500, "max")), machineBytes),
    { limitBytes: 700, isInherited: false, statFile: "/g/task/app/memory.stat" }
  )
})

it("reads the soft limit of descriptors", () => {
  const limits = "Max processes   50   50   processes\nMax open files   1024   4096   files"
  assert.strictEqual(readDescriptorLimit(readFrom({ "/proc/self/limits": limits })), 1024)
  assert.strictEqual(readDescriptorLimit(readFrom({})), Infinity)
})
