/**
 * A new owner tells the other replicas that it has set `redis/owner`. So they follow at once, even if the earlier owner
 * is stalled and keeps their channels open, or if their own disk is stalled and they cannot read that key (I208).
 *
 * An announcement is only a hint. The fence keeps a replaced owner from answering, whoever comes to it.
 */
import { Effect, Latch } from "effect"
import type { Channels } from "../forwarding/Channels.ts"

export interface Claim {
  /** The revision of `redis/owner`. */
  readonly revision: number
  /** The earlier owner, if its replicas should not wait for its `Goodbye`. */
  readonly deposed: string | null
}

type Letter = { readonly _tag: "Claim" } & Claim

export class Claims {
  readonly #channels: Channels
  readonly #hasNews = Latch.makeUnsafe(false)
  /** The latest announcement that this replica has not followed yet. */
  #news: Claim & { readonly owner: string } | null = null
  /**
   * The revision that this replica has last read, written or followed. Until its first read, it follows no claim: only
   * that read shows that the leader accepts its data directory, on which the proof of its clients' reads relies.
   */
  #revision = Infinity

  constructor(channels: Channels) {
    this.#channels = channels
    channels.addLetterReader((owner, bytes) => {
      const letter = JSON.parse(Buffer.from(bytes).toString()) as Letter
      if (letter._tag !== "Claim" || letter.revision < (this.#news?.revision ?? this.#revision)) return
      this.#news = { ...letter, owner }
      this.#hasNews.openUnsafe()
    })
  }

  announce(claim: Claim, replicas: ReadonlyArray<string>): void {
    this.noteRevision(claim.revision)
    const letter: Letter = { _tag: "Claim", ...claim }
    for (const id of replicas) this.#channels.sendLetter(id, Buffer.from(JSON.stringify(letter)))
  }

  noteRevision(revision: number): void {
    this.#revision = revision
    if (this.#news !== null && this.#news.revision <= revision) this.#news = null
  }

  /** Returns the owner that has announced itself since the last call, if one has. */
  takeOwner(): string | null {
    const news = this.#news
    if (news !== null) this.noteRevision(news.revision)
    return news?.owner ?? null
  }

  readonly awaitAnnouncement: Effect.Effect<void> = this.#awaitNews(() => true)

  awaitDeposition(owner: string): Effect.Effect<void> {
    return this.#awaitNews(({ deposed, revision }) => deposed === owner && revision > this.#revision)
  }

  #awaitNews(matches: (claim: Claim) => boolean): Effect.Effect<void> {
    // It yields, so that no channel is opened or closed while a lane delivers a frame.
    const wait: Effect.Effect<void> = Effect.suspend(() => {
      this.#hasNews.closeUnsafe()
      return this.#news !== null && matches(this.#news) ? Effect.yieldNow : Effect.andThen(this.#hasNews.await, wait)
    })
    return wait
  }
}
