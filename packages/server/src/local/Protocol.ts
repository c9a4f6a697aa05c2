/**
 * What the local socket carries. The first byte of a connection tells its purpose; any other byte begins HTTP.
 *
 *     visit    The node sends its greeting as a line of JSON. Then both are silent until one of them ends.
 *     frames   Both send messages of frames, each after its size as a little-endian u32.
 */
export const Purpose = { visit: 1, frames: 2 } as const

/** Rises with each change that an older reader would misunderstand. */
export const protocolVersion = 1

export interface Greeting {
  /** The options with which the node runs, as `open` has encoded them. They include the cluster's secrets. */
  readonly terms: string
  /** The node's HTTP interface. */
  readonly http: { readonly url: string; readonly port: number } | null
  /** Absent unless the node serves Redis' protocol. */
  readonly redisUrl?: string | undefined
}
