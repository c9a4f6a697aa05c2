/** The changes of a key or prefix, as they happen. */
import type { VNode } from "preact"
import { useLayoutEffect, useMemo, useState } from "preact/hooks"
import { plural, visible } from "../model/Format.ts"
import { linkTo, linkToKey, type Place } from "../state/Place.ts"
import { isVisible } from "../state/Polling.ts"
import { allowedBelow } from "../state/Session.ts"
import { useStore } from "../state/Store.ts"
import { ChangeBadge } from "../ui/ChangeBadge.tsx"
import { Choice, Form, verbatim } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Badge, Failure, Notice } from "../ui/Notices.tsx"
import { Feed, feedRows } from "./Feed.ts"

const Changes = ({ feed }: { readonly feed: Feed }): VNode => {
  const [isPaused, setPaused] = useState(false)
  const isFollowing = useStore(isVisible) && !isPaused
  const { error, hasStarted, missedUpTo, rows, total } = useStore(feed.state)
  useLayoutEffect(() => {
    const stop = new AbortController()
    if (isFollowing) void feed.follow(stop.signal)
    return () => stop.abort()
  }, [feed, isFollowing])
  const state = isPaused ? "paused" : error === undefined && hasStarted ? "live" : "connecting"
  const aside = (
    <>
      <span>{total > feedRows && `last ${feedRows} of `}{plural(total, "change")}</span>
      <Badge tone={state === "live" ? "good" : "plain"} dot>{state}</Badge>
      <button onClick={() => setPaused(!isPaused)}>{isPaused ? "Resume" : "Pause"}</button>
    </>
  )
  return (
    <Card title="Changes" aside={aside}>
      <Failure error={error} />
      {missedUpTo !== undefined && (
        <Notice tone="warn">
          Changes up to revision {missedUpTo} may be missing: they were compacted before this page read them.
        </Notice>
      )}
      <Table
        columns={["Key", "Change", "Revision", "Value"]}
        empty="Changes appear here as they happen."
        rows={rows.map(({ id, key, preview, revision, type }) => ({
          id,
          cells: [
            <a class="mono" href={linkToKey(key)}>{visible(key)}</a>,
            <ChangeBadge type={type} />,
            revision,
            <div class="mono clipped">{preview}</div>
          ]
        }))}
      />
    </Card>
  )
}

export const WatchView = ({ place }: { readonly place: Place }): VNode => {
  const { key } = place
  const prefix = place.prefix || (allowedBelow("")[0] ?? "")
  const watched = { kind: key === "" ? "Prefix" : "Key", text: key || prefix }
  const [{ kind, text }, set] = useState(watched)
  useLayoutEffect(() => set(watched), [key, prefix])
  const feed = useMemo(() => new Feed(prefix, key), [key, prefix])
  return (
    <div class="stack watch">
      <h1 class="unseen">Watch</h1>
      <Form
        class="card row"
        onSubmit={() => location.assign(linkTo("watch", kind === "Key" ? { key: text } : { prefix: text }))}
      >
        <Choice
          label="What to watch"
          options={["Prefix", "Key"]}
          chosen={kind}
          onChoose={(kind) => set({ kind, text })}
        />
        <input
          {...verbatim}
          class="mono"
          aria-label={kind}
          placeholder="All keys"
          value={text}
          onInput={(event) => set({ kind, text: event.currentTarget.value })}
        />
        <button class="primary">Watch</button>
      </Form>
      <Changes feed={feed} />
    </div>
  )
}
