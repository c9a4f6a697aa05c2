/** Small drawings. They only decorate the text beside them. */
import type { VNode } from "preact"

const paths = {
  folder: "M2 3.5h4l1.5 2H14v7H2z",
  entry: "M4 2h5l3 3v9H4zM6.5 8h3M6.5 11h3",
  alert: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1",
  info: "M8 2a6 6 0 1 0 .01 0M8 7.5V11M8 5v.1"
}

export const Icon = ({ name }: { readonly name: keyof typeof paths }): VNode => (
  <svg class={`icon ${name}`} viewBox="0 0 16 16" aria-hidden="true">
    <path d={paths[name]} />
  </svg>
)

export const Logo = (): VNode => (
  <svg class="logo" viewBox="0 0 24 24" aria-hidden="true">
    <path d="M12 6 5 18h14z" />
    <circle cx="12" cy="6" r="4.5" />
    <circle cx="5" cy="18" r="3.2" />
    <circle cx="19" cy="18" r="3.2" />
  </svg>
)
