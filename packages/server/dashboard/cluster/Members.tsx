/** The members with their role, health and lag. */
import type { VNode } from "preact"
import { plural } from "../model/Format.ts"
import { describeContact, healthOf, toneOf } from "../model/Health.ts"
import { nameRole } from "../model/Replicas.ts"
import type { Cluster, Member } from "../model/Wire.ts"
import { Table } from "../ui/Layout.tsx"
import { Badge } from "../ui/Notices.tsx"

/** A member announces its own address, so anything but HTTP is ignored. */
export const dashboardOf = ({ http }: Member): string | undefined =>
  http !== null && /^https?:\/\//.test(http) ? http : undefined

export const Members = ({ cluster }: { readonly cluster: Cluster }): VNode => (
  <Table
    columns={["Member", "Role", "Health", "Lag", "Last contact", "Version"]}
    empty="This node knows no members yet."
    rows={cluster.members.map((member) => {
      const { address, id, lag, role, version } = member
      const health = healthOf(member, cluster)
      const href = id === cluster.nodeId ? undefined : dashboardOf(member)
      return {
        id,
        cells: [
          <>
            <b>{href === undefined ? id : <a href={href}>{id}</a>}</b>{" "}
            {id === cluster.nodeId && <span class="hint">this node</span>}
            <div class="hint mono">{address}</div>
          </>,
          <Badge tone={role === "leader" ? "accent" : "plain"}>{nameRole(member, cluster)}</Badge>,
          <Badge tone={toneOf[health]} dot>{health}</Badge>,
          lag === null ? "–" : plural(lag, "entry", "entries"),
          describeContact(member, cluster),
          version ?? "–"
        ]
      }
    })}
  />
)
