/**
 * Workers and schedules that shut down together: those of one Scope, or all within `withGracefulShutdown`.
 *
 * Invariant: once the drain has begun, no member takes a job, and all running jobs have the same deadline. A member's
 * scope stays open until the drain is over, so the services that its jobs use stay open too.
 */
import type { DistKv } from "@distkv/core/internal/contract"
import { awaitStoppedTestClock, expectCloseOf } from "@distkv/core/internal/jobs"
import { Context, Effect, Fiber, type Scope } from "effect"
import { defaultShutdownMs } from "../Options.ts"
import type { RunningWorker } from "./Worker.ts"

interface Member {
  readonly kv: DistKv["Service"]
  readonly worker: RunningWorker
}

const jobsAreLate = "jobs have not ended in time at the shutdown, so they are interrupted and may run again. " +
  "The option shutdownTimeout of withGracefulShutdown gives them more time"

/**
 * Hands the replica's vote to a learner, if one stands by. Otherwise the replica counts as staying until it closes. So
 * if all replicas stop at once, those that finish first leave it a quorum for the results of its jobs.
 */
const handOverVote = (kv: DistKv["Service"]): Effect.Effect<void> =>
  Effect.matchEffect(kv.status, {
    // A node that has closed has no vote to hand over.
    onFailure: () => Effect.void,
    onSuccess: ({ members }) =>
      members.some(({ connected, standing }) => standing !== "voter" && connected === true)
        ? expectCloseOf(kv)
        : Effect.void
  })

export class DrainGroup {
  readonly members: Set<Member> = new Set()
  /** Null until the drain begins. */
  drain: Fiber.Fiber<void> | null = null
  readonly timeoutMs: number
  private readonly extent: "scope" | "application"

  constructor(timeoutMs: number, extent: "scope" | "application") {
    this.timeoutMs = timeoutMs
    this.extent = extent
  }

  /** Begins the drain in the background, unless it has begun. */
  readonly begin: Effect.Effect<Fiber.Fiber<void>> = Effect.suspend(() =>
    this.drain !== null ? Effect.succeed(this.drain) : Effect.map(
      Effect.forkDetach(this.closeAll([...this.members]), { startImmediately: true }),
      (fiber) => this.drain = fiber
    )
  )

  private closeAll(members: ReadonlyArray<Member>): Effect.Effect<void> {
    const forAll = (step: (worker: RunningWorker) => Effect.Effect<void>): Effect.Effect<void> =>
      Effect.forEach(members, ({ worker }) => step(worker), { concurrency: "unbounded", discard: true })
    const close = (timeout: number): Effect.Effect<void> => forAll((worker) => Effect.orDie(worker.close({ timeout })))
    const isLate = (): boolean => this.timeoutMs > 0 && members.some(({ worker }) => worker.hasRunningJobs())
    const interruptLate = Effect.raceFirst(Effect.sleep(this.timeoutMs), awaitStoppedTestClock).pipe(
      Effect.andThen(() => isLate() ? Effect.logWarning(jobsAreLate) : Effect.void),
      Effect.andThen(close(0))
    )
    const closed = Effect.raceFirst(close(Infinity), interruptLate)
    if (this.extent === "scope") return closed
    const stores = new Set(members.map(({ kv }) => kv))
    return Effect.forEach(stores, (kv) => Effect.forkDetach(handOverVote(kv))).pipe(
      Effect.andThen(closed),
      Effect.andThen(forAll((worker) => worker.hasRunningJobs() ? worker.giveBack : Effect.void))
    )
  }
}

/** The groups of the surrounding calls of `withGracefulShutdown`, the innermost first. */
export const ApplicationGroups: Context.Reference<ReadonlyArray<DrainGroup>> = Context.Reference(
  "@distkv/jobs/ApplicationGroups",
  { defaultValue: (): ReadonlyArray<DrainGroup> => [] }
)

const scopeGroups = new WeakMap<Scope.Scope, DrainGroup>()

/** Starts a worker or schedule that drains with the others of its scope, and with those of its application. */
export const startInGroups: <R>(
  kv: DistKv["Service"],
  start: Effect.Effect<RunningWorker, never, R>
) => Effect.Effect<RunningWorker, never, R | Scope.Scope> = Effect.fnUntraced(function*<R>(
  kv: DistKv["Service"],
  start: Effect.Effect<RunningWorker, never, R>
): Effect.fn.Return<RunningWorker, never, R | Scope.Scope> {
  const [scope, applications] = [yield* Effect.scope, yield* ApplicationGroups]
  const own = scopeGroups.get(scope) ?? new DrainGroup(applications[0]?.timeoutMs ?? defaultShutdownMs, "scope")
  scopeGroups.set(scope, own)
  const groups = [...applications, own]
  const findDraining = (): DrainGroup | undefined => groups.find(({ drain }) => drain !== null)
  const worker = yield* start
  if (findDraining() !== undefined) return yield* Effect.as(Effect.orDie(worker.close({ timeout: 0 })), worker)
  const member: Member = { kv, worker }
  for (const { members } of groups) members.add(member)
  yield* Effect.addFinalizer(() =>
    (findDraining() ?? own).begin.pipe(
      Effect.flatMap(Fiber.join),
      Effect.map(() => groups.forEach(({ members }) => members.delete(member)))
    )
  )
  return worker
}, Effect.uninterruptible)
