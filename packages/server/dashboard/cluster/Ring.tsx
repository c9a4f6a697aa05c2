/** The members on a circle, with lines from the leader. The table beside it also lists silent learners. */
import type { VNode } from "preact"
import { healthOf, toneOf } from "../model/Health.ts"
import type { Cluster } from "../model/Wire.ts"

export const Ring = ({ cluster }: { readonly cluster: Cluster }): VNode => {
  const { leader } = cluster
  const members = cluster.members.filter((member) => healthOf(member, cluster) !== "silent")
  const orbit = members.length === 1 ? 0 : 72
  const radius = Math.min(23, 180 / members.length)
  const spots = members.map((member, i) => {
    const angle = 2 * Math.PI * i / members.length
    const tone = toneOf[healthOf(member, cluster)]
    return { id: member.id, tone, x: orbit * Math.sin(angle), y: -orbit * Math.cos(angle) }
  })
  const centre = spots.find(({ id }) => id === leader)
  return (
    <svg class="ring" viewBox="-106 -106 212 212" aria-hidden="true">
      <circle class="orbit" r="72" />
      {centre !== undefined &&
        spots.map(({ id, tone, x, y }) => <line key={id} class={tone} x1={centre.x} y1={centre.y} x2={x} y2={y} />)}
      {spots.map(({ id, tone, x, y }) => (
        <g key={id} class={id === leader && tone !== "bad" ? "accent" : tone} transform={`translate(${x} ${y})`}>
          {id === leader && <circle class="halo" r={radius + 8} />}
          <circle r={radius} />
          <text>{id.length > 5 ? `…${id.slice(-3)}` : id}</text>
        </g>
      ))}
    </svg>
  )
}
