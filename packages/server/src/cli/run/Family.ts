/**
 * Finds a command and all its descendants. They stay in the process group of `run`, so that a terminal treats them as
 * usual. So neither a group nor a session tells who they are, and their parents are followed instead.
 */
import { Effect, Result, Semaphore } from "effect"
import { adoptOrphans, enterJob } from "./Orphans.ts"
import { describeById, listProcesses, type Process } from "./ProcessTable.ts"

export interface Census {
  /** The processes that still run. */
  readonly members: ReadonlyArray<Process>
  /** False if one has ended during the count, and may have left a child that the count has missed. */
  readonly isComplete: boolean
  /** The process group of `run`, if it is known. */
  readonly ownGroup: number | undefined
}

const nobody: Census = { members: [], isComplete: true, ownGroup: undefined }

export const identify = ({ birth, pid }: Process): string => `${pid} ${birth}`

/** The roots and everything below them. */
export const selectDescendants = (
  all: ReadonlyArray<Process>,
  isRoot: (one: Process) => boolean
): ReadonlyArray<Process> => {
  const children = Map.groupBy(all, ({ parent }) => parent)
  const found = new Set(all.filter(isRoot))
  for (const { pid } of found) for (const child of children.get(pid) ?? []) found.add(child)
  return [...found]
}

const warnOfLoss = (whom: string, reason: string): Effect.Effect<void> =>
  Effect.logWarning(`Redis may close before ${whom} have ended, since they cannot be followed: ${reason}`)

const followOnWindows: Effect.Effect<Effect.Effect<Census>> = Effect.suspend(() =>
  Result.match(enterJob(), {
    onFailure: (reason) => Effect.as(warnOfLoss("the command's children", reason), Effect.succeed(nobody)),
    onSuccess: (list) => Effect.succeed(Effect.sync(() => ({ ...nobody, members: list().map(describeById) })))
  })
)

/** Null if orphans go to another parent. Then only those are followed that a count has found before. */
const tryAdopting: Effect.Effect<((pid: number) => void) | null> = Effect.suspend(() =>
  process.platform !== "linux" ? Effect.succeed(null) : Result.match(adoptOrphans(), {
    onFailure: (reason) => Effect.as(warnOfLoss("programs in the background", reason), null),
    onSuccess: Effect.succeed
  })
)

const followOnUnix = Effect.fnUntraced(function*(
  helpers: ReadonlySet<number>
): Effect.fn.Return<Effect.Effect<Census>> {
  const first = yield* Effect.result(listProcesses)
  if (Result.isFailure(first)) {
    return yield* Effect.as(warnOfLoss("the command's children", first.failure), Effect.succeed(nobody))
  }
  // A shell that `run` has replaced may have left children, such as a `tee` that waits for the end of our output.
  const strangers = new Set(first.success.map(identify))
  const reap = yield* tryAdopting
  let known = new Set<string>()
  let ended = new Set<string>()
  let last = nobody
  const count = (all: ReadonlyArray<Process>): Census => {
    const isChild = (one: Process) => one.parent === process.pid && !helpers.has(one.pid)
    const found = selectDescendants(
      all,
      (one) => known.has(identify(one)) || isChild(one) && !strangers.has(identify(one))
    )
    const zombies = all.filter((one) => one.state === "zombie" && isChild(one))
    // Only at the second sight. By then Node has removed its own children, whose status it needs.
    for (const zombie of zombies) if (ended.has(identify(zombie))) reap?.(zombie.pid)
    ended = new Set(zombies.map(identify))
    known = new Set(found.map(identify))
    return last = {
      members: found.filter(({ state }) => state !== "zombie"),
      isComplete: reap === null || zombies.length === 0,
      ownGroup: all.find(({ pid }) => pid === process.pid)?.group
    }
  }
  const recount = Effect.matchEffect(listProcesses, {
    onSuccess: (all) => Effect.succeed(count(all)),
    onFailure: (reason) =>
      Effect.as(Effect.logWarning(`processes cannot be listed: ${reason}`), { ...last, isComplete: false })
  })
  return Semaphore.makeUnsafe(1).withPermits(1)(recount)
})

/**
 * Call this before the command starts. The result counts its family. `helpers` are the other children of this process.
 */
export const followFamily = (helpers: ReadonlySet<number>): Effect.Effect<Effect.Effect<Census>> =>
  process.platform === "win32" ? followOnWindows : followOnUnix(helpers)
