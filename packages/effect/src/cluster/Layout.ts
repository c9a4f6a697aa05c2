/**
 * The keys of a cluster below its prefix, and their values:
 *
 *     runner/<address>, machine/<n>                  a runner and its machine id, on its member lease
 *     last-machine                                   the last machine id given
 *     lock/<group>:<shard>                           the owner's address, on its lock lease
 *     message/<id>/request, …/state, …/reply/<n>     a request, its state and its replies, as JSON
 *     todo/<shard>/<due>/<id>                        its entity's checksum, or empty; exists until the request is done
 *     todo.mark                                      empty; see `backlog/Feed.ts`
 *     done/<hash of type>/<time>/<id>                empty; exists from then on
 *     primary/<primary key>                          the request's id
 *     address/<hash of entity>/<id>                  the request's tag
 *     run/<hash of entity>/…                         a workflow's parents and children: see `runs/Notes.ts`
 *     retention/owner, retention/cursor/…            the process that deletes old runs, and how far it has come
 *
 * Each change of a request is one txn, guarded by the revision of its state.
 */
import { crc32 } from "node:zlib"
import { escape, hash, segment, sortable, unescape } from "../internal/Keys.ts"

export interface EntityName {
  readonly entityType: string
  readonly entityId: string
}

export const hashEntity = ({ entityId, entityType }: EntityName): string => hash(`${escape(entityType)}/${entityId}`)

export const layoutOf = (prefix: string) => ({
  runners: `${prefix}runner/`,
  runner: (address: string): string => `${prefix}runner/${segment(address)}`,
  machines: `${prefix}machine/`,
  machine: (id: number): string => `${prefix}machine/${id}`,
  lastMachine: `${prefix}last-machine`,
  locks: `${prefix}lock/`,
  lock: (shard: string): string => `${prefix}lock/${escape(shard)}`,
  message: (id: string): string => `${prefix}message/${id}/`,
  request: (id: string): string => `${prefix}message/${id}/request`,
  state: (id: string): string => `${prefix}message/${id}/state`,
  reply: (id: string, index: number): string => `${prefix}message/${id}/reply/${sortable(index)}`,
  todos: `${prefix}todo/`,
  mark: `${prefix}todo.mark`,
  /** The mark, and all keys below `todo/`. */
  watched: { from: `${prefix}todo.mark`, to: `${prefix}todo0` },
  /** Followed by the due time and the request's id. */
  todo: (shard: string): string => `${prefix}todo/${escape(shard)}/`,
  primary: (keySegment: string): string => `${prefix}primary/${keySegment}`,
  /** Followed by the request's id. */
  address: (entity: EntityName): string => `${prefix}address/${hashEntity(entity)}/`,
  notes: (entity: EntityName): string => `${prefix}run/${hashEntity(entity)}/`,
  sweeper: `${prefix}retention/owner`,
  cursors: `${prefix}retention/cursor/`,
  dones: `${prefix}done/`,
  /** Followed by the time of completion and the request's id. */
  done: (entityType: string): string => `${prefix}done/${hash(entityType)}/`
})

export type Layout = ReturnType<typeof layoutOf>

/** The id at the end of an index key. */
export const idOf = (key: string): string => key.slice(key.lastIndexOf("/") + 1)

/** Returns null for a key of another form. `todos` is the prefix of all such keys. */
export const parseTodo = (todos: string, key: string): { readonly shard: string; readonly due: number } | null => {
  const [, shard, due] = key.startsWith(todos) && /^([^/]*)\/(\d{16})\/-?\d+$/.exec(key.slice(todos.length)) || []
  return shard === undefined ? null : { shard: unescape(shard), due: Number(due) }
}

/** Lets a runner find the requests of an entity without reading their states. Entities may share a checksum. */
export const checksumEntity = ({ entityId, entityType }: EntityName): number => crc32(`${entityType}/${entityId}`)
