/**
 * Keeps the children of a command in sight when their parent ends, as when a script starts a server in the background.
 * Node has no calls for that, so they are made with the optional package `koffi`.
 */
import { loadInstalled } from "@distkv/files/internal"
import { Result } from "effect"
import type Koffi from "koffi"

const load = (library: string | null) => (loadInstalled("koffi") as typeof Koffi).load(library)

const attempt = <A>(bind: () => A): Result.Result<A, string> =>
  Result.try({ try: bind, catch: (cause) => (cause as Error).message.split("\n")[0]! })

/** `PR_SET_CHILD_SUBREAPER` and `WNOHANG`. */
const setSubreaper = 36
const withoutWaiting = 1

/**
 * On Linux, makes this process the parent of all orphans below it. Returns the function that removes one that has
 * ended, since Node does that only for the children that it has started.
 */
export const adoptOrphans = (): Result.Result<(pid: number) => void, string> =>
  attempt(() => {
    const c = load(null)
    const prctl = c.func("prctl", "int", ["int", "..."])
    const waitpid = c.func("waitpid", "int", ["int", "void *", "int"])
    if (prctl(setSubreaper, "unsigned long", 1) !== 0) throw new Error("the system has no subreapers")
    return (pid) => void waitpid(pid, null, withoutWaiting)
  })

/** `JOBOBJECT_EXTENDED_LIMIT_INFORMATION` with 64 bits, and its flag `JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE`. */
const limits = { kind: 9, bytes: 144, flagsAt: 16, killOnClose: 0x2000 }
/** `JOBOBJECT_BASIC_PROCESS_ID_LIST`. Of more processes, the rest is listed once some have ended. */
const idList = { kind: 3, countAt: 4, idsAt: 8, idBytes: 8, most: 1024 }

/**
 * On Windows, puts this process into a job, which all its descendants then belong to. Windows ends them if this process
 * dies. Returns the function that lists their ids.
 */
export const enterJob = (): Result.Result<() => ReadonlyArray<number>, string> =>
  attempt(() => {
    const kernel = load("kernel32.dll")
    const job = kernel.func("void *CreateJobObjectW(void *, void *)")(null, null)
    const set = kernel.func("int SetInformationJobObject(void *, int, void *, uint32_t)")
    const assign = kernel.func("int AssignProcessToJobObject(void *, void *)")
    const query = kernel.func("int QueryInformationJobObject(void *, int, void *, uint32_t, void *)")
    const wanted = Buffer.alloc(limits.bytes)
    wanted.writeUInt32LE(limits.killOnClose, limits.flagsAt)
    if (set(job, limits.kind, wanted, wanted.length) === 0) throw new Error("no job object can be made")
    if (assign(job, kernel.func("void *GetCurrentProcess()")()) === 0) throw new Error("no job object can be entered")
    return () => {
      const list = Buffer.alloc(idList.idsAt + idList.most * idList.idBytes)
      query(job, idList.kind, list, list.length, null)
      const length = list.readUInt32LE(idList.countAt)
      return Array.from({ length }, (_, index) => list.readUInt32LE(idList.idsAt + index * idList.idBytes))
        .filter((pid) => pid !== process.pid)
    }
  })
