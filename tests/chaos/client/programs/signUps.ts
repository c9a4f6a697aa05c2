/**
 * With `race`, 100 callers sign up with one address, each with a client of its own, and it prints what they got. With
 * `list`, it prints the keys and addresses in the index.
 */
import { connect, DistKvError } from "distkv/promises"

const [action, ...endpoints] = process.argv.slice(2)

const connectTo = async (place: number) => {
  const kv = await connect({ endpoints: [endpoints[place % endpoints.length]!] })
  return { kv, users: kv.collection("users/", undefined, { indexes: { byEmail: { on: ["email"], unique: true } } }) }
}

const clients = await Promise.all(Array.from({ length: action === "race" ? 100 : 1 }, (_, n) => connectTo(n)))
if (action === "race") {
  const ends = await Promise.all(
    clients.map(({ users }, n) =>
      users.set(`caller${n}`, { email: "ann@example.com" }, { timeout: "30s" }).then(
        () => "stored",
        (error: unknown) =>
          error instanceof DistKvError && error.code === "InvalidRequest"
            ? `duplicate ${error.duplicate?.join()}, applied: ${error.applied}`
            : String(error)
      )
    )
  )
  console.log(JSON.stringify(ends))
} else {
  const { entries } = await clients[0]!.users.index.byEmail.list()
  console.log(JSON.stringify(entries.map(({ key, value }) => [key, value])))
}
await Promise.all(clients.map(({ kv }) => kv.close()))
