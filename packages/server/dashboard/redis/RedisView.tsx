/** Redis' protocol: what needs attention, and then its memory, traffic, slow commands and clients. */
import type { VNode } from "preact"
import { Chart } from "../cluster/Chart.tsx"
import { count, rounded, sentence, size, visible } from "../model/Format.ts"
import { findOtherProblem, listRedisFindings } from "../model/Redis.ts"
import type { Cluster, RedisDetails } from "../model/Wire.ts"
import { status } from "../state/Monitor.ts"
import { useStore } from "../state/Store.ts"
import { Card, Facts } from "../ui/Layout.tsx"
import { Notice, Progress } from "../ui/Notices.tsx"
import { Attention } from "./Attention.tsx"
import { type History, useHistory } from "./Details.ts"
import { Clients, LargestKeys, Prefixes, Slowest } from "./Tables.tsx"

type Redis = NonNullable<Cluster["redis"]>

interface MemoryProps {
  readonly details: RedisDetails | null
  readonly redis: Redis
  readonly hasLeader: boolean
}

/** Without details, it shows what this node knows by itself. Without a leader too, it may not have loaded any key. */
const Memory = ({ details, hasLeader, redis }: MemoryProps): VNode => {
  const isKnown = hasLeader || redis.keys !== 0
  const { keys, maxMemory, usedMemory } = details ?? (isKnown ? redis : { ...redis, keys: null, usedMemory: null })
  const has = (kind: string): boolean => redis.findings?.some((one) => one.kind === kind) === true
  return (
    <section
      class={`card memory ${has("memoryFull") ? "bad" : has("memoryNearlyFull") ? "warn" : "accent"}`}
      aria-label="Memory"
    >
      <h2>Memory</h2>
      <p class="readings">
        <span>
          <b>{usedMemory === null ? "–" : size(usedMemory)}</b> of {size(maxMemory)}
        </span>
      </p>
      <progress max={maxMemory} value={usedMemory ?? 0} aria-label="Used memory" />
      <Facts
        of={{
          "Keys": keys === null ? "–" : count(keys),
          "Policy": details?.policy ?? null,
          "Owner": redis.owner ?? "none"
        }}
      />
    </section>
  )
}

const Charts = ({ points }: Pick<History, "points">): VNode => (
  <>
    <Chart
      points={points}
      title="Commands a second"
      hue="writes"
      series={[["commands", "in all"]]}
      format={rounded}
    />
    <Chart
      points={points}
      title="Hit rate"
      hue="reads"
      series={[["hitRate", "of reads"]]}
      format={(percent) => `${rounded(percent)} %`}
    />
  </>
)

const UnknownCommands = ({ names }: { readonly names: ReadonlyArray<string> }): VNode | null =>
  names.length === 0 ? null : (
    <Card title="Unknown commands" aside="Clients have sent these, and got an error">
      <p class="row">{names.map((name) => <code key={name}>{visible(name)}</code>)}</p>
    </Card>
  )

const explainAbsence = ({ owner, problem }: Redis, hasLeader: boolean): string =>
  !hasLeader ? "The details return with a leader." : owner !== null
    ? `The owner, ${visible(owner)}, gives no details. It is busy.`
    : problem === null
    ? "No client has connected yet."
    : "The details return with an owner."

export const RedisView = (): VNode => {
  const { cluster } = useStore(status)
  const history = useHistory()
  if (cluster === undefined) return <Progress of={{}} />
  const { redis } = cluster
  if (redis === undefined) return <p class="empty">The node that has answered does not serve Redis' protocol.</p>
  const [problem, details] = [findOtherProblem(cluster), history.value?.details ?? null]
  const hasLeader = cluster.leader !== null
  return (
    <div class="stack redis">
      <h1 class="unseen">Redis</h1>
      {problem !== null && <Notice tone="bad">{sentence(visible(problem))}</Notice>}
      <Attention of={listRedisFindings(cluster)} />
      <div class="charts">
        <Memory details={details} redis={redis} hasLeader={hasLeader} />
        <Charts points={history.value?.points ?? []} />
      </div>
      <Progress of={history} />
      {history.value?.details === null && <p class="empty">{explainAbsence(redis, hasLeader)}</p>}
      {details !== null &&
        [Prefixes, LargestKeys, Slowest, Clients].map((List, i) => <List key={i} details={details} />)}
      <UnknownCommands names={(details ?? redis).unknownCommands} />
      <p class="hint">
        {details?.memory?.largestKeys === null &&
          "Single keys and arguments are hidden, since they often hold session ids. "}
        To see the jobs of Bull or BullMQ, connect bull-board to the Redis URL.
      </p>
    </div>
  )
}
