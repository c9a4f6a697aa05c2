/** Draws a run as one HTML page, with a lane for each node. It has no script, and loads nothing. */
import { stripVTControlCharacters } from "node:util"
import { toLine } from "../service/Texts.ts"
import type { Happening, Journal } from "./Journal.ts"
import { type Line, selectLines, showSkipped, showTime } from "./Story.ts"

const escape = (text: string): string => text.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`)

const style = `
:root { color-scheme: light dark; font: 15px/1.45 system-ui, sans-serif; --rule: #8884;
  --ok: light-dark(#1d63c4, #7db2ff); --work: light-dark(#17795a, #5fd0a8); --failed: light-dark(#a85b00, #f5b04d);
  --red: light-dark(#b3261e, #ff9a91); --dim: light-dark(#5b6470, #a3acb8) }
body { max-width: 84rem; margin: 2rem auto; padding: 0 1.5rem }
h1 { font-size: 1.3rem; white-space: pre-wrap; overflow-wrap: anywhere } h2 { font-size: 1.05rem; margin-top: 2rem }
pre { padding: 1rem; background: #8881; overflow-x: auto; user-select: all }
main { display: grid; font: 13px/1.4 ui-monospace, monospace; border-bottom: 1px solid var(--rule) }
.head { position: sticky; top: 0; z-index: 1; padding: .4rem 2rem; font-weight: bold; background: Canvas;
  border-bottom: 2px solid var(--rule) }
.lane { border-left: 1px solid var(--rule) } .later { border-top: 1px dashed #888 }
.time { padding: .25rem .7rem; text-align: right; color: var(--dim) } small { display: block }
.line { padding: .25rem .5rem .25rem 2rem; overflow-wrap: anywhere; unicode-bidi: isolate }
.call, .fault, .failure { font-weight: bold }
.store, .note, .output { padding-left: 3rem } .note, .output { font-style: italic }
.store { color: var(--dim) } .work { color: var(--work) } .ok { color: var(--ok) } .failed { color: var(--failed) }
.fault { color: var(--red) } .band { background: #e5484d22 }
.failure { margin: .3rem .3rem .3rem 2rem; padding: .4rem .6rem; color: white; background: #b3261e; border-radius: 4px }
.bar { width: 5px; margin-block: .4rem; border-radius: 3px; background: currentColor }
.legend span { margin-right: 1.2rem; padding: .1rem .3rem; white-space: nowrap }`

const cell = (
  classes: string,
  row: number | string,
  column: number | string,
  html: string = "",
  css: string = ""
): string => `<div class="${classes}" style="grid-row:${row};grid-column:${column};${css}">${html}</div>`

const drawLanes = (lines: ReadonlyArray<Line>, nodes: ReadonlyArray<string>): ReadonlyArray<string> => {
  const findColumn = ({ node }: Happening): number | string => node === null ? "2/-1" : nodes.indexOf(node) + 2
  const endOf = ({ end }: Happening): number => end?.order ?? Infinity
  const spans = [...new Set(lines.map(({ happening }) => happening))]
    .filter(({ kind }) => kind === "call" || kind === "work" || kind === "fault")
  const drawSpan = (span: Happening, index: number): string => {
    const first = lines.findIndex(({ order }) => order >= span.order)
    const rows = `${first + 2}/${lines.findLastIndex(({ order }) => order <= endOf(span)) + 3}`
    if (span.kind === "fault") return cell("band", rows, findColumn(span))
    const beside = spans.slice(0, index)
      .filter((other) => other.kind !== "fault" && other.node === span.node && endOf(other) > span.order)
    const colour = span.kind === "work" ? "work" : span.end?.isOk === true ? "ok" : "failed"
    return cell(`bar ${colour}`, rows, findColumn(span), "", `margin-left:${4 + 6 * (beside.length % 4)}px`)
  }
  return [
    ...nodes.flatMap((node, i) => [cell("head", 1, i + 2, node), cell("lane", `2/${lines.length + 2}`, i + 2)]),
    ...spans.map(drawSpan),
    ...lines.flatMap(({ at, happening, skipped, text }, i) => [
      at - (lines[i - 1]?.at ?? at) >= 1000 ? cell("later", i + 2, "1/-1") : "",
      cell("time", i + 2, 1, `${skipped === 0 ? "" : `<small>${showSkipped(skipped)}</small>`}${showTime(at)}`),
      cell(`line ${happening.kind}`, i + 2, findColumn(happening), escape(toLine(text, 400)))
    ])
  ]
}

export interface PageTexts {
  readonly title: string
  readonly origin: string
  readonly options: string
}

export const drawPage = (
  journal: Journal,
  nodes: ReadonlyArray<string>,
  { options, origin, title }: PageTexts
): string =>
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escape(toLine(title, 80))}</title>
<style>${style}</style>
<h1>${escape(stripVTControlCharacters(title).slice(0, 2000))}</h1>
<p>${escape(origin)}. Time runs downwards, and a dashed line marks a second or more.</p>
<p class="legend"><span class="ok">▍call that succeeded</span> <span class="failed">▍call that did not</span>
<span class="work">▍job, lock or leadership</span> <span class="band fault">fault</span></p>
<main style="grid-template-columns:max-content repeat(${nodes.length},minmax(13rem,1fr))">
${drawLanes(selectLines(journal, 600), nodes).join("\n")}
</main>
<h2>The options that repeat it</h2>
<pre>${escape(options)}</pre>
</html>
`
