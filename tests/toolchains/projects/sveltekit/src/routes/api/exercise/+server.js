import * as distkv from "distkv/promises"
import { exercise } from "../../../../exercise.mjs"

export const POST = async () => new Response(await exercise(distkv, `exercises/${crypto.randomUUID()}`).catch(String))
