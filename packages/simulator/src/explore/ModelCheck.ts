/** Checks that some order of a run's calls, one at a time, gives the answers that they got. */
import { Predicate } from "effect"
import { types } from "node:util"
import { checkLinearizable, type Operation, type Verdict } from "../clients/Linearizability.ts"
import { demand } from "../service/Arguments.ts"
import { showValue } from "../service/Texts.ts"
import type { Call, Journal } from "./Journal.ts"
import type { Test } from "./Test.ts"

/** Gives equal texts for equal contents, whatever their classes and the order of their fields. */
export const toComparable = (value: unknown, parents: ReadonlyArray<unknown> = []): string => {
  if (typeof value === "string") return JSON.stringify(value)
  if (typeof value !== "object" || value === null) return String(value)
  if (parents.includes(value)) return "circular"
  const inner = (part: unknown): string => toComparable(part, [...parents, value])
  if (Array.isArray(value) || types.isTypedArray(value)) return `[${Array.from<unknown, string>(value, inner).join()}]`
  if (types.isMap(value) || types.isSet(value)) return `(${Array.from<unknown, string>(value, inner).sort().join()})`
  if (Predicate.hasProperty(value, "toJSON") && typeof value.toJSON === "function") return inner(value.toJSON())
  return `{${Object.entries(value).filter(([, field]) => field !== undefined).map(inner).sort().join()}}`
}

type Model = NonNullable<Test["model"]>

interface State {
  readonly value: unknown
  readonly key: string
}

const toState = (value: unknown): State => ({ value, key: toComparable(value) })

const apply = (model: Model, { key, value }: State, { action, n }: Call): ReadonlyArray<unknown> => {
  const result = (model[action] as (state: unknown, n: number) => ReadonlyArray<unknown>)(value, n)
  demand(Array.isArray(result) && result.length > 0, `model.${action} must return [next state] or [next state, answer]`)
  demand(toComparable(value) === key, `model.${action} has changed its state: return a changed copy instead`)
  return result
}

/** A call that has failed may have happened, once, at any later time. */
const toOperation = (call: Call): Operation<Call, string> => ({
  called: call.happening.order,
  returned: call.answer === undefined ? Infinity : call.happening.end!.order,
  input: call,
  output: call.answer
})

const explain = (model: Model, { longest, stuck }: Extract<Verdict<Call, string>, { _tag: "Illegal" }>): string => {
  const state = longest.reduce(
    (before, { input }) => toState(apply(model, before, input)[0]),
    toState(model["initial"])
  )
  const { input } = stuck.reduce((first, other) => other.returned < first.returned ? other : first)
  const { end, node, text } = input.happening
  const order = longest.length === 0 ? "at first" : `after ${longest.map((one) => one.input.happening.text).join(", ")}`
  return `${text} on ${node} answered ${end?.text}, but the model answers ${
    showValue(apply(model, state, input)[1])
  } ` +
    `${order}. No other order of the calls fits either.`
}

export const checkModel = (model: Model, journal: Journal): void => {
  const step = (state: State, call: Call, answer: string | undefined): State | undefined => {
    const result = apply(model, state, call)
    const fits = answer === undefined || result.length < 2 || toComparable(result[1]) === answer
    return fits ? toState(result[0]) : undefined
  }
  const verdict = checkLinearizable(
    { initial: toState(model["initial"]), step, stateKey: ({ key }) => key },
    journal.calls.filter(({ action }) => action !== "initial" && Object.hasOwn(model, action)).map(toOperation),
    { maxSteps: 100_000 }
  )
  journal.isUndecided = verdict._tag === "Unknown"
  if (verdict._tag === "Illegal") journal.fail(null, { reason: "model", message: explain(model, verdict), place: "" })
}
