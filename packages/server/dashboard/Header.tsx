/** The navigation, the cluster's state in a word, and who is signed in. */
import type { VNode } from "preact"
import { useEffect } from "preact/hooks"
import { token } from "./api/Http.ts"
import { useVerdict } from "./cluster/Verdict.ts"
import { visible } from "./model/Format.ts"
import { status } from "./state/Monitor.ts"
import { linkTo, type View, views } from "./state/Place.ts"
import { rights, signOut } from "./state/Session.ts"
import { Logo } from "./ui/Icons.tsx"
import { Badge } from "./ui/Notices.tsx"

const titles: Readonly<Record<View, string | VNode>> = {
  cluster: "Cluster",
  keys: "Keys",
  watch: "Watch",
  locks: (
    <>
      Locks<span class="wide">{" & leases"}</span>
    </>
  ),
  workflows: "Workflows",
  queues: "Queues"
}

export const Header = ({ view }: { readonly view: View }): VNode => {
  const { tone, word } = useVerdict()
  const node = status.value.cluster?.nodeId
  const caller = rights.value
  useEffect(() => {
    document.title = `${word} · distkv ${node ?? ""}`
    return () => {
      document.title = "distkv"
    }
  }, [word, node])
  return (
    <header class="top">
      <button class="skip" onClick={() => document.querySelector("main")?.focus()}>Skip to content</button>
      <span class="brand">
        <Logo />distkv<span class="muted" title="The node that serves this page">{node}</span>
      </span>
      <nav aria-label="Views">
        {views.map((one) => (
          <a key={one} href={linkTo(one)} aria-current={one === view ? "page" : undefined}>{titles[one]}</a>
        ))}
      </nav>
      <div class="row">
        <span class="row" role="status">
          <Badge tone={tone} dot>{word}</Badge>
        </span>
        {caller !== null && <span class="hint wide">{visible(caller.name)} · {caller.role}</span>}
        {token.value !== null && <button onClick={signOut}>Sign out</button>}
      </div>
    </header>
  )
}
