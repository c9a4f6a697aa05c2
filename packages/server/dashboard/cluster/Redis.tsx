/** Redis' protocol, as the node of this page serves it. */
import type { VNode } from "preact"
import { count, size } from "../model/Format.ts"
import type { Cluster } from "../model/Wire.ts"
import { Card, Facts } from "../ui/Layout.tsx"

export const Redis = ({ redis }: { readonly redis: NonNullable<Cluster["redis"]> }): VNode => (
  <Card title="Redis" aside={redis.url}>
    <Facts
      of={{
        "Owner": redis.owner ?? "none",
        "Keys": redis.keys === null ? null : count(redis.keys),
        "Memory": redis.usedMemory === null ? null : `${size(redis.usedMemory)} of ${size(redis.maxMemory)}`,
        "Clients of this node": count(redis.connections),
        "Their commands": count(redis.commands)
      }}
    />
  </Card>
)
