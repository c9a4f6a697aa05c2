/**
 * The entries below `todo/`, in memory and in order. An entry is in one of four places:
 *
 *     scheduled   not yet due; in one heap, by due time
 *     ready       due, and changed since it was last handled; in the heaps of its shard and its entity, oldest first
 *     taken       being read
 *     idle        handled; it becomes ready with its next change, or when its claim is released
 *
 * So a read touches only the entries that it returns.
 */
import type { Entry } from "@distkv/core"
import { Heap } from "@distkv/core/internal"
import { textOf } from "../Failures.ts"
import { idOf, parseTodo } from "../Layout.ts"

export interface Todo {
  readonly key: string
  readonly shard: Shard
  readonly due: number
  readonly createRevision: number
  modRevision: number
  /** The `modRevision` up to which a read has returned everything. */
  handled: number
  /** The checksum of its entity. It is unknown for an empty entry, as 0.2.0 stored them. */
  entity: number
  place: "scheduled" | "ready" | "taken" | "idle" | "deleted"
  /** Its indexes in the heaps. */
  index: number
  entityIndex: number
  /** The last load that found it. */
  load: number
}

interface Shard {
  readonly name: string
  readonly ready: Heap<Todo>
  readonly readyByEntity: Map<number, Heap<Todo>>
}

/** The shards to read, each with the checksums of the wanted entities, or with null for all. */
export type Selection = Iterable<readonly [shard: string, entities: Iterable<number> | null]>

export interface Listener {
  /** A request has become ready, or has changed. */
  readonly due?: (shard: string) => void
  /** `nextDue` is earlier than before. */
  readonly scheduled?: () => void
  readonly deleted?: (todo: Todo) => void
}

const unknownEntity = -1

/** The order of saving. Requests of one txn are ordered by their ids. */
const isOlder = (a: Todo, b: Todo): boolean =>
  a.createRevision === b.createRevision
    ? BigInt(idOf(a.key)) < BigInt(idOf(b.key))
    : a.createRevision < b.createRevision

const setIndex = (todo: Todo, index: number): void => void (todo.index = index)
const setEntityIndex = (todo: Todo, index: number): void => void (todo.entityIndex = index)

export class TodoIndex {
  readonly listeners = new Set<Listener>()
  private readonly prefix: string
  private readonly todos = new Map<string, Todo>()
  private readonly shards = new Map<string, Shard>()
  private readonly scheduled = new Heap<Todo>((a, b) => a.due < b.due, setIndex)
  private now = 0
  private load = 0

  constructor(prefix: string) {
    this.prefix = prefix
  }

  get nextDue(): number {
    return this.scheduled.first?.due ?? Infinity
  }

  /** Ignores a key of another form. */
  put(entry: Entry): void {
    const { createRevision, key, modRevision } = entry
    if (this.todos.get(key)?.createRevision !== createRevision) this.delete(key)
    const todo = this.todos.get(key) ?? this.add(entry)
    if (todo === null) return
    todo.load = this.load
    if (todo.modRevision === modRevision) return
    todo.modRevision = modRevision
    if (todo.place === "idle") this.file(todo)
    if (todo.due <= this.now) this.reportDue(todo)
    else if (this.scheduled.first === todo) { for (const listener of this.listeners) listener.scheduled?.() }
  }

  delete(key: string): void {
    const todo = this.todos.get(key)
    if (todo === undefined) return
    this.todos.delete(key)
    this.move(todo, "deleted")
    for (const listener of this.listeners) listener.deleted?.(todo)
  }

  /** Begins to load all entries again. Those that are unchanged keep their places. */
  beginLoad(): void {
    this.load++
  }

  /** Deletes the entries that were not put since `beginLoad`. */
  endLoad(): void {
    for (const todo of this.todos.values()) if (todo.load !== this.load) this.delete(todo.key)
  }

  /** Makes the entries ready that are due at this time. */
  advance(now: number): void {
    this.now = now
    while (this.nextDue <= now) {
      const todo = this.scheduled.first!
      this.file(todo)
      this.reportDue(todo)
    }
  }

  /** Takes the oldest ready entries. They include those whose entity is unknown. Each must be given back. */
  take(selection: Selection, count: number): Array<Todo> {
    const heaps = new Heap<Heap<Todo>>((a, b) => isOlder(a.first!, b.first!))
    for (const heap of this.select(selection)) heaps.add(heap)
    const taken: Array<Todo> = []
    for (let heap = heaps.first; heap !== undefined && taken.length < count; heap = heaps.first) {
      heaps.removeAt(0)
      const todo = heap.first!
      this.move(todo, "taken")
      taken.push(todo)
      if (heap.first !== undefined) heaps.add(heap)
    }
    return taken
  }

  giveBack(todo: Todo): void {
    if (todo.place === "taken") this.file(todo)
  }

  /** Makes an entry ready again although it has not changed. */
  reset(todo: Todo): void {
    todo.handled = 0
    if (todo.place === "idle") this.file(todo)
  }

  private select(selection: Selection): Set<Heap<Todo>> {
    const heaps = new Set<Heap<Todo>>()
    for (const [name, entities] of selection) {
      const shard = this.shards.get(name)
      if (shard?.ready.first === undefined) continue
      if (entities === null) heaps.add(shard.ready)
      else {
        for (const entity of [unknownEntity, ...entities]) {
          const heap = shard.readyByEntity.get(entity)
          if (heap !== undefined) heaps.add(heap)
        }
      }
    }
    return heaps
  }

  private add(entry: Entry): Todo | null {
    const { createRevision, key } = entry
    const parsed = parseTodo(this.prefix, key)
    if (parsed === null) return null
    const { due, shard: name } = parsed
    const shard = this.shards.get(name) ?? { name, ready: new Heap(isOlder, setIndex), readyByEntity: new Map() }
    this.shards.set(name, shard)
    const checksum = textOf(entry)
    const todo: Todo = {
      key,
      shard,
      due,
      createRevision,
      modRevision: 0,
      handled: 0,
      entity: /^\d{1,10}$/.test(checksum) ? Number(checksum) : unknownEntity,
      place: "idle",
      index: 0,
      entityIndex: 0,
      load: 0
    }
    this.todos.set(key, todo)
    return todo
  }

  private reportDue({ shard }: Todo): void {
    for (const listener of this.listeners) listener.due?.(shard.name)
  }

  private file(todo: Todo): void {
    this.move(todo, todo.handled === todo.modRevision ? "idle" : todo.due > this.now ? "scheduled" : "ready")
  }

  private move(todo: Todo, place: Todo["place"]): void {
    const { entity, shard: { ready, readyByEntity } } = todo
    if (todo.place === "scheduled") this.scheduled.removeAt(todo.index)
    if (todo.place === "ready") {
      ready.removeAt(todo.index)
      const ofEntity = readyByEntity.get(entity)!
      ofEntity.removeAt(todo.entityIndex)
      if (ofEntity.first === undefined) readyByEntity.delete(entity)
    }
    todo.place = place
    if (place === "scheduled") this.scheduled.add(todo)
    if (place === "ready") {
      ready.add(todo)
      if (!readyByEntity.has(entity)) readyByEntity.set(entity, new Heap(isOlder, setEntityIndex))
      readyByEntity.get(entity)!.add(todo)
    }
  }
}
