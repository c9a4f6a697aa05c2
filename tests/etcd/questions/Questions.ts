/** Asks a real etcd and the judged store the same questions, and compares their answers. */
import { describeError } from "@distkv/harness"
import { appendFileSync } from "node:fs"
import { join } from "node:path"
import { describeDifference } from "../Differences.ts"
import type { Judge, Trial } from "../Judge.ts"
import { etcd } from "../stores/Etcd.ts"
import { type Product, type Store, withStore } from "../stores/Store.ts"
import { knownAnswers } from "./KnownAnswers.ts"

/** Notes an answer. It must leave out all that differs between two runs of etcd, such as drawn ids. */
export type Note = (question: string, request: string, answer: string) => void

/** Questions in order. Each list has an empty store of its own, so a difference shifts no revision in another one. */
export interface List {
  readonly name: string
  readonly ask: (store: Store, note: Note) => Promise<void>
}

type Answers = ReadonlyMap<string, { readonly request: string; readonly answer: string }>

const collect = (product: Product, folder: string, { ask }: List): Promise<Answers> =>
  withStore(product, folder, { size: 1 }, async (store) => {
    const answers = new Map<string, { request: string; answer: string }>()
    await ask(store, (question, request, answer) => {
      if (answers.has(question)) throw new Error(`“${question}” is asked twice`)
      answers.set(question, { request, answer })
      appendFileSync(join(folder, "answers.txt"), `${question} => ${answer}\n`)
    })
    return answers
  })

/** Cuts a long text to the part around `at`. */
const cut = (text: string, at = 0): string =>
  text.length <= 700 ? text : `…${text.slice(Math.max(0, at - 300), Math.max(0, at - 300) + 700)}…`

const compare = ({ product, score }: Trial, list: string, expected: Answers, found: Answers): void => {
  let same = 0
  for (const [question, { answer: etcds, request }] of expected) {
    const name = `${list}: ${question}`
    const answer = found.get(question)?.answer ?? "(not asked)"
    const known = product === etcd ? undefined : knownAnswers.get(name)
    if (answer === etcds) {
      same++
      score.pass()
      if (known !== undefined) score.note("note", `${name} has etcd's answer, although it is listed`)
    } else if (known?.answer.test(answer) === true) {
      score.note("known", `${name}: ${describeDifference(known.difference)}`)
    } else {
      const at = etcds.split("").findIndex((character, i) => character !== answer[i])
      score.fail(name, `asked:  ${cut(request)}\netcd:   ${cut(etcds, at)}\njudged: ${cut(answer, at)}`)
    }
  }
  score.note("note", `${list}: ${same} of ${expected.size} answers are etcd's`)
}

export const defineQuestions = (name: string, about: string, lists: ReadonlyArray<List>): Judge => ({
  name,
  about,
  install: etcd.install,
  run: async (trial) => {
    for (const list of lists.filter((one) => trial.only.test(one.name))) {
      const folder = join(trial.folder, list.name)
      const [expected, found] = await Promise.allSettled([
        collect(etcd, join(folder, "reference"), list),
        collect(trial.product, join(folder, "judged"), list)
      ])
      if (expected.status === "rejected") throw expected.reason
      if (found.status === "rejected") trial.score.fail(`${list.name} is answered`, describeError(found.reason))
      else compare(trial, list.name, expected.value, found.value)
    }
  }
})
