/** Schedules fibers as Effect does, and can also run them at once until all of them wait. */
import { Scheduler } from "effect"

export class SettlingScheduler {
  readonly scheduler: Scheduler.Scheduler = new Scheduler.MixedScheduler("async", (run) => this.schedule(run))
  /** The number of tasks so far. It tells whether the fibers have been busy since an earlier look. */
  scheduledCount = 0
  protected readonly later: Scheduler.SchedulerDispatcher = new Scheduler.MixedScheduler().makeDispatcher()
  private readonly ready = new Set<() => void>()

  /** No timer and no Promise runs meanwhile, so callers cannot keep it busy. Returns true if any fiber has run. */
  readonly settle = (): boolean => {
    const isBusy = this.ready.size > 0
    for (const task of this.ready) task()
    return isBusy
  }

  private schedule(run: () => void): () => void {
    const task = (): void => {
      if (this.ready.delete(task)) run()
    }
    this.scheduledCount++
    this.ready.add(task)
    this.later.scheduleTask(task, 0)
    return () => void this.ready.delete(task)
  }
}
