/** The path to a folder, the search field, and the keys that they select. */
import type { VNode } from "preact"
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks"
import { visible } from "../model/Format.ts"
import { linkTo } from "../state/Place.ts"
import { allowedBelow, mayList, mayWrite } from "../state/Session.ts"
import { Choice, verbatim } from "../ui/Controls.tsx"
import { KeyPages, KeyRows, type Selection } from "./KeyList.tsx"

const modes = ["Starts with", "In keys", "In keys or values"] as const

const Path = ({ prefix }: { readonly prefix: string }): VNode => {
  const parts = prefix.match(/[^/]*\/|[^/]+/g) ?? []
  return (
    <nav class="path" aria-label="Folder">
      <a href={linkTo("keys")}>All keys</a>
      {parts.map((part, i) => (
        <a key={i} href={linkTo("keys", { prefix: parts.slice(0, i + 1).join("") })}>{visible(part)}</a>
      ))}
    </nav>
  )
}

const Searchable = (selection: Selection): VNode => {
  const [typed, setTyped] = useState("")
  const [text, setText] = useState("")
  const [mode, setMode] = useState<typeof modes[number]>("In keys")
  const field = useRef<HTMLInputElement>(null)
  useEffect(() => {
    const timer = setTimeout(() => setText(typed), 200)
    return () => clearTimeout(timer)
  }, [typed])
  useLayoutEffect(() => {
    const shortcut = (event: KeyboardEvent) => {
      if (event.key !== "/" || (event.target as Element).matches("input, textarea")) return
      event.preventDefault()
      field.current?.focus()
    }
    addEventListener("keydown", shortcut)
    return () => removeEventListener("keydown", shortcut)
  }, [])
  const filter = text === "" || mode === "Starts with" ? text : { text, inValues: mode !== "In keys" }
  return (
    <>
      <input
        {...verbatim}
        ref={field}
        type="search"
        aria-label="Search"
        aria-keyshortcuts="/"
        placeholder="Search this folder"
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      {typed !== "" && <Choice label="How to search" options={modes} chosen={mode} onChoose={setMode} />}
      <KeyPages {...selection} key={JSON.stringify(filter)} filter={filter} />
    </>
  )
}

/** The arrow keys move between the search field and the rows. */
const moveFocus = (event: KeyboardEvent): void => {
  if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return
  const stops = [...(event.currentTarget as Element).querySelectorAll<HTMLElement>("input, li a")]
  const at = stops.indexOf(event.target as HTMLElement)
  const next = at < 0 ? stops.find((stop) => stop.matches("a")) : stops[at + (event.key === "ArrowDown" ? 1 : -1)]
  next?.focus()
  event.preventDefault()
}

export const KeyBrowser = (selection: Selection): VNode => {
  const { prefix } = selection
  const section = useRef<HTMLElement>(null)
  // The link that opened a folder is gone, and with it the focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) section.current?.focus({ preventScroll: true })
  }, [prefix])
  return (
    <section ref={section} class="card stack browser" aria-label="Key list" tabIndex={-1} onKeyDown={moveFocus}>
      <div class="row spread">
        <Path prefix={prefix} />
        {mayWrite() && <a class="button" href={linkTo("keys", { prefix, new: "1" })}>New key</a>}
      </div>
      {mayList(prefix) ? <Searchable {...selection} key={prefix} /> : (
        <>
          <p class="hint">Your access is limited to these prefixes:</p>
          <KeyRows prefix="" selected="" rows={allowedBelow("").map((path) => ({ path, entry: null }))} />
        </>
      )}
    </section>
  )
}
