import { makeHandlers } from "../exercise.mjs"
import { kv } from "./kv"

export const { report, sendMail } = makeHandlers(kv, "original")
