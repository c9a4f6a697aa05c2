/** The parsers that are fuzzed. Their harnesses are with the tests of their packages. */
import { repository } from "@distkv/harness"
import { join } from "node:path"
import { pathToFileURL } from "node:url"

export interface Target {
  readonly name: string
  readonly about: string
  readonly file: string
  readonly maxInputBytes: number
}

export interface Harness {
  /** Returns true for a value, and false for the parser's typed error. Anything that it throws is a finding. */
  readonly fuzz: (input: Buffer) => boolean
  /** Valid inputs to begin with. */
  readonly listSeeds: () => ReadonlyArray<Uint8Array>
}

const target = (name: string, owner: string, file: string, maxInputBytes: number, about: string): Target => ({
  name,
  about,
  file: join(repository, "packages", owner, "test", "fuzz", file),
  maxInputBytes
})

export const targets: ReadonlyArray<Target> = [
  target("frames", "client", "Frames.ts", 40_000, "the frames between a client and a node, in both directions"),
  target("protobuf", "server", "Protobuf.ts", 4096, "etcd's messages as protobuf and as JSON, and gRPC's headers"),
  target("peers", "core", "Peers.ts", 4096, "the messages between nodes, and the commands that they forward"),
  target("snapshots", "core", "Snapshots.ts", 8192, "snapshots and backups, read, installed and restored"),
  target("bucket", "core", "Bucket.ts", 4096, "the records of a bucket"),
  target("redis-requests", "redis", "Requests.ts", 4096, "Redis' protocol, and the commands behind it"),
  target("redis-effects", "redis", "Effects.ts", 4096, "the effects of Redis' commands"),
  target("redis-packets", "redis", "Packets.ts", 4096, "the packets between Redis' replicas and their owner"),
  target("redis-lua", "redis", "Lua.ts", 4096, "the libraries of Lua scripts"),
  target("redis-journal", "redis", "Journal.ts", 4096, "the log and the image of Redis' keys"),
  target("etcd-file", "server", "EtcdFile.ts", 8192, "the file of restore --from-etcd")
]

export const loadHarness = ({ file }: Target): Promise<Harness> => import(pathToFileURL(file).href)
