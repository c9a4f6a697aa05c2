const { explore, program } = require("@distkv/promises/testing")
const listCases = require("./cases.js")

const assertEqual = (a, b) => expect(a).toBe(b)

test.each(listCases({ explore, program }, assertEqual))("%s", (_, assertCase) => assertCase(), 300_000)
