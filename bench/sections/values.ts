/** Writes of larger values over HTTP, beside etcd. */
import { encryption } from "@distkv/transport-ssh"
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { writesOf } from "../Contender.ts"
import type { Table } from "../report/Report.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Measurement } from "../Rounds.ts"
import { defineComparison } from "../Section.ts"

/** A member that waits for a snapshot does none of the writes, which flatters its cluster. */
const listIdleMembers = (measurements: ReadonlyArray<Measurement>): ReadonlyArray<Table> => {
  const rows = measurements.flatMap(({ contender, cpuMicros, label, round }) =>
    cpuMicros.filter(({ perOperation }) => perOperation < (cpuMicros[0]?.perOperation ?? 0) / 10)
      .map(({ name }) => [label, contender, String(round), name])
  )
  const heads = ["clients", "", "round", "member"]
  return rows.length === 0 ? [] : [{ title: "Unreliable: members that fell behind", heads, rows }]
}

export const values = defineComparison(
  "values",
  "Larger values",
  "writes of 4, 64 and 256 KiB over HTTP, 64 clients, beside etcd",
  (testbed, options) => ({
    plan: makePlan(options),
    groups: (options.quick ? [4] : [4, 64, 256]).map((size) => {
      // Each size has its own clusters, or its turns would include the cleaning up after larger values.
      const suffix = options.quick ? "" : `-${size}`
      return {
        label: `64 writing ${size} KiB`,
        level: writesOf(size * 1024),
        contenders: [
          httpContender(servers(testbed.makePath(`http${suffix}`)), "leader"),
          etcdContender(etcd(testbed.makePath(`etcd${suffix}`)), "leader")
        ]
      }
    }),
    // A history ages while its cluster is paused. After a long pause, one turn would have to remove all of it.
    isSequential: true,
    filled: [],
    chooseRival: () => "etcd",
    axis: "clients",
    conclude: (measurements) => ({
      tables: [compareWithTargets("values", encryption, measurements), ...listIdleMembers(measurements)]
    })
  })
)
