/** Forms and buttons that several views use. */
import type { ComponentChildren, RefObject, VNode } from "preact"
import { useLayoutEffect, useRef } from "preact/hooks"

/** Keeps a phone from correcting keys and values, and a spell checker from sending them anywhere. */
export const verbatim = { spellcheck: false, autocapitalize: "off", autocomplete: "off" } as const

/** Gives the focus to an element when it appears. */
export const useFocus = <E extends HTMLElement>(): RefObject<E | null> => {
  const element = useRef<E>(null)
  useLayoutEffect(() => element.current?.focus(), [])
  return element
}

interface FormProps {
  readonly class: string
  readonly onSubmit: () => void
  readonly children: ComponentChildren
}

export const Form = ({ onSubmit, ...rest }: FormProps): VNode => {
  const submit = (event: Event) => {
    event.preventDefault()
    onSubmit()
  }
  return <form {...rest} onSubmit={submit} />
}

interface ChoiceProps<A> {
  readonly label: string
  readonly options: ReadonlyArray<A>
  readonly chosen: A
  readonly onChoose: (option: A) => void
}

export const Choice = <A extends string>({ chosen, label, onChoose, options }: ChoiceProps<A>): VNode => (
  <div class="choice" role="group" aria-label={label}>
    {options.map((one) => (
      <button
        key={one}
        type="button"
        aria-pressed={one === chosen}
        onClick={() => onChoose(one)}
      >
        {one}
      </button>
    ))}
  </div>
)

interface PagerProps {
  /** Counted from 0. */
  readonly page: number
  readonly hasNext: boolean
  readonly onTurn: (page: number) => void
}

/** It uses `aria-disabled`, because a disabled button would lose the focus. */
export const Pager = ({ hasNext, onTurn, page }: PagerProps): VNode | null =>
  page === 0 && !hasNext ? null : (
    <div class="row spread">
      <button aria-disabled={page === 0} onClick={() => page > 0 && onTurn(page - 1)}>Previous</button>
      <span class="hint">Page {page + 1}</span>
      <button aria-disabled={!hasNext} onClick={() => hasNext && onTurn(page + 1)}>Next</button>
    </div>
  )

export const Filter = (
  { label, onChange }: { readonly label: string; readonly onChange: (text: string) => void }
): VNode => (
  <input
    {...verbatim}
    type="search"
    aria-label={label}
    placeholder={label}
    onInput={(event) => onChange(event.currentTarget.value)}
  />
)

export const FileButton = ({ onPick }: { readonly onPick: (file: File) => void }): VNode => {
  const picker = useRef<HTMLInputElement>(null)
  const pick = (input: HTMLInputElement) => {
    const file = input.files?.[0]
    input.value = "" // so that the same file can be picked again
    if (file !== undefined) onPick(file)
  }
  return (
    <>
      <button type="button" onClick={() => picker.current?.click()}>Load file</button>
      <input ref={picker} type="file" hidden onChange={(event) => pick(event.currentTarget)} />
    </>
  )
}
