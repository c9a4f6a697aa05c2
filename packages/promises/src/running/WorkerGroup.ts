/** The workers and schedules of one store handle, as a stop signal sees them. */

export interface GroupMember {
  /** True while the application waits for its `close`, or for that of its store. */
  readonly isClosing: boolean
  /** Takes no more jobs, and resolves when the results of the running ones are stored. */
  readonly drain: () => Promise<unknown>
  /** After `drain`: aborts the jobs that still run. */
  readonly abort: () => Promise<unknown>
  /** Undoes `drain` and `abort`. */
  readonly resume: () => void
  /** Makes way for its namesakes, because its store closes. */
  readonly unregister: () => void
}

/** Names a store for all of its handles in this process. */
export interface StoreName {
  readonly kind: "shared" | "remote"
  readonly id: string
}

export class WorkerGroup {
  /** `draining` follows a signal, and `ending` means that the store closes because the process is about to end. */
  state: "working" | "draining" | "ending" = "working"
  /** Undefined if the store can have no other handle. */
  storeName: StoreName | undefined
  readonly members: Set<GroupMember> = new Set()
  /** Called for each new member. */
  onAdd: (() => void) | null = null

  add(member: GroupMember): void {
    this.members.add(member)
    this.onAdd?.()
  }

  drain(): Promise<unknown> {
    this.state = "draining"
    return Promise.all([...this.members].map((member) => member.drain()))
  }

  abort(): Promise<unknown> {
    return Promise.all([...this.members].map((member) => member.abort()))
  }

  resume(): void {
    this.state = "working"
    for (const member of this.members) member.resume()
  }
}
