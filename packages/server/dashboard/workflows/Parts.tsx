/** Small parts of the views of workflows and queues. */
import type { Outcome, RunState } from "@distkv/effect/internal"
import type { VNode } from "preact"
import { useRef } from "preact/hooks"
import { dateAndClock, visible } from "../model/Format.ts"
import type { Tone } from "../model/Health.ts"
import { linkTo, type Place } from "../state/Place.ts"
import { Form, verbatim } from "../ui/Controls.tsx"
import { Badge } from "../ui/Notices.tsx"

const tones: Readonly<Record<RunState, Tone>> = {
  running: "accent",
  suspended: "warn",
  succeeded: "good",
  failed: "bad",
  interrupted: "plain",
  unreadable: "bad"
}

export const StateBadge = ({ of: { stalled, state } }: { readonly of: Outcome }): VNode =>
  stalled ? <Badge tone="bad">stalled</Badge> : <Badge tone={tones[state]}>{state}</Badge>

/** Stored text, with its line breaks. */
export const Text = ({ of }: { readonly of: string | null }): VNode =>
  of === null ? <span class="muted">–</span> : <div class="mono stored">{of.split("\n").map(visible).join("\n")}</div>

export const ResultText = ({ of }: { readonly of: Outcome }): VNode => <Text of={of.cause ?? of.result} />

export const formatTime = (at: number | null): string => at === null ? "–" : dateAndClock(at)

/** Chooses the prefix that the application has given to its Layer. */
export const PrefixForm = ({ fallback, place }: { readonly fallback: string; readonly place: Place }): VNode => {
  const input = useRef<HTMLInputElement>(null)
  return (
    <Form class="row" onSubmit={() => location.assign(linkTo(place.view, { prefix: input.current?.value ?? "" }))}>
      <label class="row">
        Prefix
        <input
          {...verbatim}
          key={place.prefix}
          class="mono"
          placeholder={fallback}
          defaultValue={place.prefix}
          ref={input}
        />
      </label>
    </Form>
  )
}
