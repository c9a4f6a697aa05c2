/** The questions that distkv answers differently on purpose, and the answers that it must give instead. */
import type { Difference } from "../Differences.ts"

interface Known {
  readonly difference: Difference
  readonly answer: RegExp
}

const known = (difference: Difference, answer: RegExp, ...questions: ReadonlyArray<string>) =>
  questions.map((question): [string, Known] => [question, { difference, answer }])

const unimplemented = /^UNIMPLEMENTED/

export const knownAnswers: ReadonlyMap<string, Known> = new Map([
  ...known("keys", /^INVALID_ARGUMENT.*key/, "limits: a key of 10,000 bytes", "limits: a key that is not UTF-8"),
  ...known("leaseIds", /^INVALID_ARGUMENT.*lease/, "limits: the largest lease id"),
  ...known("finishedStreams", /watcher range is empty.*}}$/, "json-keys: a watch of an inverted range"),
  ...known("peerUrls", /n0, ssh:..<address>, http:..<address>, false/, "etcdctl: member list"),
  ...known(
    "peerUrls",
    /"clientURLs":\["http:..<address>"\],"name":"n0","peerURLs":\["ssh:/,
    "json-coordination: members"
  ),
  ...known("members", unimplemented, "cluster: MemberRemove", "cluster: MemberPromote"),
  ...known(
    "users",
    unimplemented,
    "cluster: AuthEnable",
    "cluster: AuthDisable",
    "cluster: UserList",
    "cluster: RoleGet"
  ),
  ...known("users", /Unimplemented/, "etcdctl: user list", "etcdctl: auth enable"),
  ...known("snapshot", /Unimplemented/, "etcdctl: snapshot save")
])
