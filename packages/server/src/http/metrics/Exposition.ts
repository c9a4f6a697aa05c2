/** The Prometheus text format 0.0.4. */

export type Labels = Readonly<Record<string, string>>

/**
 * The format has no escape for control characters but the line feed, so the value itself gets one such as `\u001b`. A
 * backslash that looks like such an escape gets one too, so that different names stay different.
 */
export const escapeControls = (value: string): string =>
  value.replaceAll(
    /[^\P{Cc}\n]|[\p{Bidi_Control}\u2028\u2029]|\\(?=u[\da-f]{4})/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`
  )

const labelText = (labels: Labels): string => {
  const parts = Object.entries(labels).map(([name, value]) =>
    `${name}="${escapeControls(value).replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll('"', '\\"')}"`
  )
  return parts.length === 0 ? "" : `{${parts.join(",")}}`
}

/** A metric with all its samples. */
export interface Family {
  readonly name: string
  readonly type: "counter" | "gauge" | "histogram" | "summary"
  readonly help: string
  readonly samples: ReadonlyArray<readonly [suffix: string, labels: Labels, value: number]>
}

const familyText = ({ help, name, samples, type }: Family): string =>
  [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} ${type}`,
    ...samples.map(([suffix, labels, value]) => `${name}${suffix}${labelText(labels)} ${value}`)
  ].join("\n")

/** Collects samples, grouped by metric. */
export class Exposition {
  readonly families: Array<Family> = []
  readonly #prefix: string

  /** All names begin with `prefix`. */
  constructor(prefix: string) {
    this.#prefix = prefix
  }

  family(name: string, type: Family["type"], help: string, samples: Family["samples"]): void {
    if (samples.length > 0) this.families.push({ name: this.#prefix + name, type, help, samples })
  }

  /** A gauge whose value is not known is left out. */
  gauge(name: string, help: string, value: number | null | undefined): void {
    if (typeof value === "number") this.family(name, "gauge", help, [["", {}, value]])
  }

  counter(name: string, help: string, value: number): void {
    this.family(name, "counter", help, [["", {}, value]])
  }

  /** One sample for each value of a label. */
  labelled(
    name: string,
    type: "counter" | "gauge",
    help: string,
    label: string,
    values: Iterable<readonly [string, number]>
  ): void {
    this.family(name, type, help, Array.from(values, ([text, value]) => ["", { [label]: text }, value] as const))
  }

  get text(): string {
    return `${this.families.map(familyText).join("\n")}\n`
  }
}
