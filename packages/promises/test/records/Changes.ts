/** A drawn update by the old version of a service, and what the new version must read afterwards. */
import type { Prng } from "@distkv/simulator"
import { drawLeaf, drawRecord, type Field, type Json, readLeaf, readRecord, selectFields } from "./Shapes.ts"

/** `value` is what the function returns. */
export interface Changed<A = Json> {
  readonly value: A
  readonly expected: A
}

export class Change {
  /** Only a function that has built an object anew may be refused. */
  hasRebuilt = false
  private readonly random: Prng
  private readonly mayRebuild: boolean
  private readonly mayRemove: boolean
  private readonly mayAdd: boolean

  constructor(random: Prng) {
    this.random = random
    // Among few values, a new element could pass for the removed or moved one whose place it takes.
    this.mayRebuild = random.chance(0.3)
    this.mayAdd = this.mayRebuild || random.chance(0.5)
    this.mayRemove = !this.mayAdd
  }

  /** `given` is what the function gets, and `whole` what the new version has read for it. */
  record(fields: ReadonlyArray<Field>, given: Json, whole: Json): Changed {
    const { random } = this
    if (random.chance(0.2)) return { value: given, expected: whole }
    const rebuilds = this.mayRebuild && random.chance(0.2)
    const value = rebuilds ? Object.fromEntries(Object.entries(given)) : random.chance(0.5) ? given : { ...given }
    const expected = { ...whole }
    this.hasRebuilt ||= rebuilds
    for (const field of selectFields(fields, false)) {
      const changed = this.field(field, given[field.name], whole[field.name])
      value[field.name] = changed.value
      expected[field.name] = changed.expected
    }
    return { value, expected }
  }

  private field({ shape }: Field, given: unknown, whole: unknown): Changed<unknown> {
    const { random } = this
    if ("fields" in shape) {
      return shape.kind === "object"
        ? this.record(shape.fields, given as Json, whole as Json)
        : this.list(shape.fields, given as Array<Json>, whole as Array<Json>)
    }
    if (random.chance(0.6)) return { value: given, expected: whole }
    if (shape.kind === "access") {
      const { roles } = given as { readonly roles: Array<string> }
      roles.push("owner")
      return { value: given, expected: { roles: [...roles] } }
    }
    const value = readLeaf(shape.kind, drawLeaf(random, shape.kind, false), false)
    return { value, expected: value === given ? whole : value }
  }

  private list(fields: ReadonlyArray<Field>, given: Array<Json>, whole: Array<Json>): Changed<Array<Json>> {
    const { random } = this
    const kept = given.flatMap((one, i) =>
      this.mayRemove && random.chance(0.3) ? [] : [this.record(fields, one, whole[i]!)]
    )
    const all = !this.mayRebuild && random.chance(0.5) ? [...random.shuffle(kept)] : kept
    if (this.mayAdd && random.chance(0.3)) {
      const value = readRecord(fields, drawRecord(random, fields, false, false), false)
      all.push({ value, expected: readRecord(fields, structuredClone(value), true) })
    }
    return { value: all.map(({ value }) => value), expected: all.map(({ expected }) => expected) }
  }
}
