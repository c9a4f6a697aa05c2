/** Keyspace notifications. An event is published like a message, so it leaves when its change is committed. */
import type { Database } from "../keyspace/Database.ts"
import { deletingKinds, type Effect, writtenKey } from "../keyspace/Effect.ts"
import { classOfEvent, type KeyEvent } from "../keyspace/KeyEvents.ts"
import type { KeyListener } from "../keyspace/Keyspace.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { ServerState } from "./ServerState.ts"

const isForEvents = (name: Bytes): boolean => /^__key(space|event|\*)/.test(name)

export class Notifications implements KeyListener {
  private readonly server: ServerState
  /** The event that the table states for the running command, and the key for which it was last sent. */
  private event: KeyEvent | undefined
  private lastKey: Bytes | undefined
  private hasWarned = false

  constructor(server: ServerState) {
    this.server = server
  }

  /** As `parseEventClasses` returns them. */
  get classes(): Bytes {
    return this.server.keyspace.eventClasses ?? this.server.options.eventClasses ?? ""
  }

  private get areOn(): boolean {
    return /^[^KE]+[KE]/.test(this.classes)
  }

  /** True if a client has subscribed to events, although none are sent. */
  get areMissed(): boolean {
    const { channels, patterns } = this.server.subscriptions
    return !this.areOn && [channels, patterns].some((index) => [...index.names()].some(isForEvents))
  }

  beginCommand(event: KeyEvent | undefined): void {
    this.event = event
    this.lastKey = undefined
  }

  noteSubscription(name: Bytes): void {
    if (this.hasWarned || this.areOn || !isForEvents(name)) return
    this.hasWarned = true
    this.server.options.host.log(
      "warning",
      "A Redis client has subscribed to keyspace notifications, which are switched off. Unless it switches them on " +
        "itself, set redis.notifyKeyspaceEvents, such as to Ex for the events of expired keys."
    )
  }

  noteChange(db: Database, effect: Effect): void {
    const key = this.classes === "" ? undefined : writtenKey(effect)
    if (key === undefined || effect[0] === "rename") return
    // `MSET` may set one key twice.
    const isNext = key !== this.lastKey || effect[0] === "setString"
    if (this.event !== undefined && isNext) this.notify(db, this.event, key)
    this.lastKey = key
    if (deletingKinds.has(effect[0]) && !db.table.entries.has(key)) this.notify(db, "del", key)
  }

  notify({ index }: Database, event: KeyEvent, key: Bytes): void {
    const { classes, server: { activity, keyspace, messages, subscriptions } } = this
    if (event === "evicted") activity.noteEviction(key, keyspace.now)
    if (classes === "") return
    if (messages.kept !== "all" && subscriptions.channels.size + subscriptions.patterns.size === 0) return
    if (!classes.includes(classOfEvent.get(event)!)) return
    if (classes.includes("K")) subscriptions.publish(`__keyspace@${index}__:${key}`, event, true)
    if (classes.includes("E")) subscriptions.publish(`__keyevent@${index}__:${event}`, key, true)
  }
}
