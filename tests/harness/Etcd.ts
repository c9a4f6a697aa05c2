/** Starts a real etcd, as a reference for answers and for speed. */
import type { ChildProcess } from "node:child_process"
import { logFileFor } from "./Nodes.ts"
import { start } from "./Processes.ts"

export interface EtcdMember {
  readonly name: string
  /** Its log is put beside this directory. */
  readonly dataDir: string
  /** The URL for clients. */
  readonly url: string
  /** `host:port` for the other members. */
  readonly peer: string
}

/** Starts one of `members`, without waiting for it. */
export const spawnEtcd = (
  { dataDir, name, peer, url }: EtcdMember,
  members: ReadonlyArray<EtcdMember>,
  flags: ReadonlyArray<string>,
  program: string = "etcd"
): ChildProcess =>
  start(
    [
      program,
      ...[`--name=${name}`, `--data-dir=${dataDir}`, "--log-level=error"],
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      ...[`--listen-peer-urls=http://${peer}`, `--initial-advertise-peer-urls=http://${peer}`],
      `--initial-cluster=${members.map((member) => `${member.name}=http://${member.peer}`).join(",")}`,
      ...flags
    ],
    logFileFor(dataDir),
    { ipc: false }
  )
