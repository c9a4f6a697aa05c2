import * as distkv from "distkv/promises"
import { exercise } from "./exercise.cjs"

const describe = (error: unknown): string => error instanceof distkv.DistKvError ? error.code : String(error)

const main = async (): Promise<void> => {
  const kv: distkv.DistKv = await distkv.open({ memory: true })
  // @ts-expect-error: the declarations are found, and are not `any`
  await kv.set(1, "").catch(describe)
  await kv.close()
  console.log(await exercise(distkv, "data"))
}
void main()
