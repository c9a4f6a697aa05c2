import * as distkv from "distkv/promises"
import { exercise } from "./exercise.mjs"

exercise(distkv, "data").then(console.log, (error) => console.log(error.code, error.message))
