// With BUG, each process counts in its own copy of this module.
const { randomBytes, scrypt } = require("node:crypto")
const { promisify } = require("node:util")

let visits = 0

exports.countVisit = (kv) => async (_, response) => {
  const hash = await crypto.subtle.digest("SHA-1", await promisify(scrypt)("a", randomBytes(8), 8, { N: 2 }))
  const refusal = await kv.get("").catch((error) => error)
  console.log(new Date(), Math.random(), Buffer.from(hash).toString("hex"), refusal instanceof Error)
  response.json(process.env.BUG ? ++visits : (await kv.increment("visits")).value)
}
