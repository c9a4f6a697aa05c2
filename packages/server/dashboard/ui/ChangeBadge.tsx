/** The kind of a change. */
import type { VNode } from "preact"
import type { Change } from "../api/Watch.ts"
import { Badge } from "./Notices.tsx"

const looks = { put: ["good", "set"], delete: ["bad", "deleted"], expire: ["warn", "expired"] } as const

export const ChangeBadge = ({ type }: Pick<Change, "type">): VNode => (
  <Badge tone={looks[type][0]}>{looks[type][1]}</Badge>
)
