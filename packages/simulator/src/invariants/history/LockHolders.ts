/**
 * I50: a lock is granted in order and to at most `permits` holders, and guarded writes have rising tokens.
 * The entry of a holder is created only once.
 * I51: no body that can be interrupted runs on once its lease can have ended.
 */
import type { Contender } from "@distkv/core"
import { holderSuffix } from "@distkv/core/internal/simulator"
import type { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"

const queueOf = (key: string): string => key.slice(0, key.lastIndexOf("/"))

export class LockHolders {
  private readonly view: GlobalView
  private readonly model: StoreMoments
  private readonly writes: Array<{ readonly queue: string; readonly token: number; readonly revision: number }> = []
  private readonly tokens = new Map<string, number>()

  constructor(view: GlobalView, model: StoreMoments) {
    this.view = view
    this.model = model
  }

  /** A caller was told that it holds. The committed log must agree. */
  granted({ key, token }: Contender, permits: number): void {
    const { model, view } = this
    model.goOn()
    if (model.moments[token]?.entries.get(key)?.createRevision !== token) {
      view.violate("I50", `${key} was not created at its token ${token}`)
    }
    this.tokens.set(key, token)
    const ahead = [...model.present.entries]
      .filter(([other, { createRevision }]) =>
        queueOf(other) === queueOf(key) && createRevision < token && !other.endsWith(holderSuffix)
      )
      .map(([other]) => other)
    view.coverage.happened(ahead.length === 0 ? "lock held" : "lock shared")
    if (ahead.length >= permits) view.violate("I50", `${key} was granted behind ${ahead.join(", ")}`)
  }

  /** A late write must not bring back the entry and the lease of a holder, whose renewals would succeed again. */
  checkCreatedOnce(): void {
    this.model.goOn()
    for (const { entries } of this.model.moments) {
      for (const [key, { createRevision }] of entries) {
        const token = this.tokens.get(key) ?? createRevision
        if (token !== createRevision) {
          this.view.violate("I50", `${key} was created at ${token} and at ${createRevision}`)
        }
      }
    }
  }

  /** A write with the guard of an exclusive lock has succeeded. */
  wrote({ key, token }: Contender, revision: number): void {
    const queue = queueOf(key)
    const other = this.writes.find((it) => it.queue === queue && (it.token - token) * (it.revision - revision) < 0)
    if (other !== undefined) {
      this.view.violate("I50", `${queue}: token ${token} wrote at ${revision}, ${other.token} at ${other.revision}`)
    }
    this.writes.push({ queue, token, revision })
  }

  /** A body ran on after the world's time `at`. I39 checks that the cluster keeps the promise used here. */
  ran({ key, lease }: Contender, at: number): void {
    const { rate, sentAt, ttl } = this.view.leases.promises.get(lease)!
    const age = (at - sentAt) * rate
    if (age > ttl * 2 / 3 + 1) {
      this.view.violate("I51", `the holder of ${key} runs ${age.toFixed(0)} ms after a renewal for ${ttl} ms`)
    }
  }
}
