import { explore, program } from "@distkv/promises/testing"
import { expect, test } from "vitest"
import listCases from "./cases.js"

const assertEqual = (a, b) => expect(a).toBe(b)

test.each(listCases({ explore, program }, assertEqual))("%s", (_, assertCase) => assertCase(), 300_000)
