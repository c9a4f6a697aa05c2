/** Simulated replicas in the states from which tests begin. */
import { ReplicaWorld, type ReplicaWorldOptions } from "@distkv/simulator/internal"
import { Effect } from "effect"
import type { Member } from "../../src/domain/Membership.ts"

/** A whole cluster of so many replicas, three of which vote unless the options say otherwise. */
export const wholeCluster = (count: number, options: ReplicaWorldOptions = {}): ReplicaWorld => {
  const replicas = new ReplicaWorld(options)
  replicas.add(count)
  replicas.awaitWhole()
  return replicas
}

export const waitingOf = (replicas: ReplicaWorld, id: string): string => replicas.status(id)?.replica?.waiting ?? ""

export const standingOf = ({ leader }: ReplicaWorld, id: string): Member["standing"] | undefined =>
  leader?.membership.members.find((member) => member.id === id)?.standing

/** A voter that does not lead. */
export const followerOf = ({ leader, voters }: ReplicaWorld): string => voters.find((id) => id !== leader?.id)!

export const sparesOf = ({ all, voters }: ReplicaWorld): ReadonlyArray<string> =>
  all.map(({ id }): string => id).filter((id) => !voters.includes(id))

/** The leaders' own changes so far, as `demoted r1`. */
export const changesOf = ({ leader }: ReplicaWorld): ReadonlyArray<string> =>
  leader?.membership.upkeep?.changes.map(({ action, member }) => `${action} ${member}`) ?? []

/** Each replica discovers only those that `view` lists for it. */
export const discover = (replicas: ReplicaWorld, view: Readonly<Record<string, ReadonlyArray<string>>>): void => {
  replicas.network.resolve = (id) => Effect.succeed((view[id] ?? []).map((one) => replicas.node(one).address))
}
