import { makeHandlers } from "../../../exercise.mjs"
import { kv } from "./kv.js"

export const { report, sendMail } = makeHandlers(kv, "original")
