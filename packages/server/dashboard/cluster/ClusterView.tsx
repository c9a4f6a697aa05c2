/** The cluster at a glance: members, traffic and recent events. */
import type { VNode } from "preact"
import { clock, count, duration, plural, rounded } from "../model/Format.ts"
import type { Cluster } from "../model/Wire.ts"
import { events, status, traffic } from "../state/Monitor.ts"
import { useStore } from "../state/Store.ts"
import { Card, Facts } from "../ui/Layout.tsx"
import { Failure } from "../ui/Notices.tsx"
import { Chart } from "./Chart.tsx"
import { Members } from "./Members.tsx"
import { Changes, MissingAddresses } from "./Replicas.tsx"
import { Ring } from "./Ring.tsx"

const Overview = ({ cluster }: { readonly cluster: Cluster }): VNode => {
  const { failureTolerance, leader, members, replica, revision, term } = cluster
  const keys = useStore(traffic).samples.at(-1)?.node.keys
  const voters = members.filter(({ voter }) => voter).length
  const expect = replica?.expect ?? null
  const facts = {
    "Leader": leader ?? "none",
    "Term": count(term),
    "Voters": expect === null ? null : `${voters} (expect ${expect})`,
    "May fail": failureTolerance === null ? "–" : `${failureTolerance} of ${plural(voters, "voter")}`,
    "Keys": keys === undefined ? "–" : count(keys),
    "Revision": count(revision)
  }
  return (
    <section class="card overview" aria-label="Members">
      <Ring cluster={cluster} />
      <Facts of={facts} />
      <Members cluster={cluster} />
    </section>
  )
}

const Charts = (): VNode => {
  const { points } = useStore(traffic)
  const elections = useStore(events).filter(({ isElection }) => isElection).map(({ at }) => at)
  const rate = { points, elections, format: rounded }
  const latency = { points, elections, format: duration }
  return (
    <div class="charts">
      <Chart
        {...rate}
        title="Writes per second"
        hue="writes"
        series={[["writes", "in the cluster"]]}
      />
      <Chart
        {...latency}
        title="Write latency"
        hue="writes"
        series={[["writeMedian", "median"], ["writeTail", "p99"]]}
      />
      <Chart {...rate} title="Reads per second" hue="reads" series={[["reads", "on this node"]]} />
      <Chart {...latency} title="Read latency" hue="reads" series={[["readMedian", "median"], ["readTail", "p99"]]} />
    </div>
  )
}

const Events = (): VNode => (
  <Card title="Events" aside="since this page was opened">
    <div role="log">
      {useStore(events).map(({ at, id, text, tone }) => (
        <p key={id} class={`event dot ${tone}`}>
          <time class="muted">{clock(at)}</time> <span>{text}</span>
        </p>
      ))}
    </div>
  </Card>
)

export const ClusterView = (): VNode => {
  const { cluster, error, goneSince } = useStore(status)
  const counters = useStore(traffic)
  const isLive = goneSince === undefined && error === undefined
  return (
    <>
      <h1 class="unseen">Cluster</h1>
      <div class={isLive ? "stack" : "stack outdated"}>
        {cluster !== undefined && <Overview cluster={cluster} />}
        {cluster?.replica !== undefined && <MissingAddresses replica={cluster.replica} />}
        {isLive && <Failure error={counters.error} />}
        <Charts />
        {cluster?.replica !== undefined && <Changes replica={cluster.replica} />}
      </div>
      <Events />
    </>
  )
}
