/** What Linux tells about the signals and standard streams of a process. Other systems tell nothing of that. */
import { Result } from "effect"
import * as fs from "node:fs"
import { constants } from "node:os"

export interface SignalState {
  readonly caught: ReadonlyArray<NodeJS.Signals>
  readonly ignored: ReadonlyArray<NodeJS.Signals>
  readonly pending: ReadonlyArray<NodeJS.Signals>
}

export interface Streams {
  /** The pipe on standard input, unless that is the input of `run`. */
  readonly inputPipe: number | undefined
  readonly outputPipes: ReadonlyArray<number>
  /** True if the input is `/dev/null`, opened only for reading, as a shell does for a job in the background. */
  readonly hasNullInput: boolean
}

/** A process may end at any time, and hides its descriptors from other users. */
const attempt = <A>(read: () => A): A | undefined => Result.getOrUndefined(Result.try(read))

/** Empty if the process has ended. */
export const readProc = (pid: number, file: string): string =>
  attempt(() => fs.readFileSync(`/proc/${pid}/${file}`, "utf8")) ?? ""

/** The fields after the program's name. Empty if the process has ended. */
export const readStat = (pid: number): ReadonlyArray<string> => {
  const stat = readProc(pid, "stat")
  return stat === "" ? [] : stat.slice(stat.lastIndexOf(")") + 2).split(" ")
}

const decodeMask = (hex: string): ReadonlyArray<NodeJS.Signals> =>
  (Object.keys(constants.signals) as Array<NodeJS.Signals>)
    .filter((name) => (BigInt(`0x${hex}`) >> BigInt(constants.signals[name] - 1) & 1n) === 1n)

export const readSignals = (pid: number): SignalState | undefined => {
  const masks = /^ShdPnd:\s*(\w+).*^SigIgn:\s*(\w+).*^SigCgt:\s*(\w+)/ms.exec(readProc(pid, "status"))
  if (masks === null) return undefined
  return { pending: decodeMask(masks[1]!), ignored: decodeMask(masks[2]!), caught: decodeMask(masks[3]!) }
}

const findPipe = (pid: number, descriptor: number): number | undefined => {
  const found = fs.statSync(`/proc/${pid}/fd/${descriptor}`, { throwIfNoEntry: false })
  return found?.isFIFO() === true ? found.ino : undefined
}

export const readStreams = (pid: number): Streams | undefined =>
  attempt(() => {
    const [input, link] = [findPipe(pid, 0), `/proc/${pid}/fd/0`]
    return {
      inputPipe: input === findPipe(process.pid, 0) ? undefined : input,
      outputPipes: [1, 2].flatMap((descriptor) => findPipe(pid, descriptor) ?? []),
      hasNullInput: attempt(() => fs.readlinkSync(link)) === "/dev/null" &&
        (fs.lstatSync(link).mode & fs.constants.S_IWUSR) === 0
    }
  })
