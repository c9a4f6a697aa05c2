/**
 * The objects that a write has added or rewritten. A stored object that has left its place may live on as one of them,
 * for example as a copy in another array. That is a guess, so it decides only about warnings.
 */
import { isPlainObject } from "../Json.ts"
import { listSteps, LongNumber, type Path, readAt, readField, toCanonical, toLabel, toPattern } from "./StoredJson.ts"

/** The stored value without its unknown fields, and as the schema shows it. */
type Readings = Readonly<Record<"known" | "view", unknown>>

interface Shape {
  readonly names: ReadonlySet<string>
  /** It resembles each stored object that has one of these as its pattern, or as the name or label of a field. */
  readonly traits: ReadonlySet<string>
}

/** With more shapes than this, each stored object resembles one. That keeps the cost linear. */
const maxShapes = 64
const anyShape: Shape = { names: new Set(), traits: new Set() }

export class NewObjects {
  private readonly stored: Readings
  private readonly untouched: ReadonlySet<string>
  private readonly shapes = new Map<string, Shape>()
  private readonly numbers = new Set<number>()
  private readonly similar = new Map<unknown, ReadonlyArray<Shape>>()

  /** `untouched` has the paths in `after` of the elements whose origin is certain. */
  constructor(stored: Readings, after: unknown, untouched: Iterable<Path>) {
    this.stored = stored
    this.untouched = new Set(Array.from(untouched, (path) => JSON.stringify(path)))
    this.collect([], after, [stored.known, stored.view])
  }

  /** True if the stored object with this field, or this long number, may have moved. */
  mayHold(path: Path): boolean {
    const value = readAt(this.stored.known, path)
    return value instanceof LongNumber
      ? this.numbers.has(Number(value.source))
      : this.findSimilar(path.slice(0, -1)).length > 0
  }

  /** True if the stored object with this field may live on without it. */
  mayLack(path: Path): boolean {
    return this.findSimilar(path.slice(0, -1)).some(({ names }) => !names.has(String(path.at(-1))))
  }

  private findSimilar(path: Path): ReadonlyArray<Shape> {
    if (this.shapes.size > maxShapes) return [anyShape]
    const known = readAt(this.stored.known, path)
    let found = this.similar.get(known)
    if (found !== undefined) return found
    const fields = [known, readAt(this.stored.view, path)].filter(isPlainObject)
      .flatMap((one) => Object.entries(one)).filter(([, value]) => value !== undefined)
    const own = [toPattern(path), ...fields.flatMap(([name, value]) => [name, toLabel(name, value)])]
    found = [...this.shapes.values()].filter(({ traits }) => fields.length === 0 || own.some((one) => traits.has(one)))
    this.similar.set(known, found)
    return found
  }

  /** `older` has the readings of what was stored in the place of `value`. */
  private collect(path: Path, value: unknown, older: ReadonlyArray<unknown>): void {
    if (Array.isArray(value)) return this.collectElements(path, value, older)
    if (typeof value === "number" && !older.includes(value)) this.numbers.add(value)
    if (!isPlainObject(value)) return
    const names = Object.keys(value)
    const isChanged = (name: string): boolean =>
      older.every((one) => toLabel(name, readField(one, name)) !== toLabel(name, value[name]))
    // An object in the place of a stored one is usually that one, so only its new values can show a move.
    const traits = older.some(isPlainObject)
      ? names.filter(isChanged).map((name) => toLabel(name, value[name]))
      : [toPattern(path), ...names]
    if (traits.length > 0 && this.shapes.size <= maxShapes) {
      this.shapes.set(JSON.stringify([names, traits]), { names: new Set(names), traits: new Set(traits) })
    }
    for (const name of names) this.collect([...path, name], value[name], older.map((one) => readField(one, name)))
  }

  /**
   * Each stored element accounts for one equal element. That fails for objects once a different element is gone,
   * because the equal one may be what is left of it.
   */
  private collectElements(path: Path, elements: ReadonlyArray<unknown>, older: ReadonlyArray<unknown>): void {
    const isOpen = (index: number): boolean => !this.untouched.has(JSON.stringify([...path, index]))
    if (!elements.some((_, index) => isOpen(index))) return
    const readings = older.map((array) => Map.groupBy(listSteps(array), (i) => toCanonical(readField(array, i))))
    const written = Map.groupBy(elements.keys(), (i) => toCanonical(elements[i]))
    const whole = readings.filter((stored) =>
      stored.size === 1 || [...stored].every(([text, equal]) => (written.get(text)?.length ?? 0) >= equal.length)
    )
    for (const [text, equal] of written) {
      const sources = typeof elements[equal[0]!] === "number" ? readings : whole
      if (sources.some((stored) => (stored.get(text)?.length ?? 0) >= equal.length)) continue
      const index = equal.find(isOpen)
      if (index !== undefined) this.collect([...path, index], elements[index], [])
    }
  }
}
