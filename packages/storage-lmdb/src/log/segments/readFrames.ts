/** Reads neighbouring frames with one call. At a low rate of writes, each entry has its own frame. */
import type { Span } from "./Spans.ts"

/** A call reads no further frame beyond this size. */
const maxReadBytes = 256 * 1024

/** Gives each span with the bytes of its frame. The caller is likely to stop after `wantedBytes`. */
export async function* readFrames(
  spans: ReadonlyArray<Span>,
  wantedBytes: number
): AsyncGenerator<readonly [Span, Buffer]> {
  for (let next = 0; next < spans.length;) {
    const group = [spans[next++]!]
    const { at, segment } = group[0]!
    const measure = (last: Span): number => last.at + last.bytes - at
    while (spans[next]?.segment === segment && measure(spans[next]!) <= Math.min(wantedBytes, maxReadBytes)) {
      group.push(spans[next++]!)
    }
    const content = await segment.file.read(at, measure(group.at(-1)!))
    for (const span of group) yield [span, content.subarray(span.at - at, measure(span))]
  }
}
