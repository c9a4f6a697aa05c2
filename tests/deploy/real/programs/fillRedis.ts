/** Writes Redis keys at the address in its argument. It fails unless the node refuses them before 500 MiB. */
import assert from "node:assert/strict"
import { once } from "node:events"
import { connect } from "node:net"

const [address = "", password = ""] = process.argv.slice(2)
const socket = connect(Number(address.split(":")[1]), "127.0.0.1")

const ask = async (...words: ReadonlyArray<string>): Promise<string> => {
  socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`)
  return String(await once(socket, "data")).trim()
}

let count = 0
let reply = await ask("AUTH", password)
while (reply === "+OK" && count < 2000) reply = await ask("SET", `key${count++}`, "x".repeat(2 ** 18))
assert.match(reply, /^-OOM/)
assert(count > 100, `only ${count / 4} MiB fit`)
socket.destroy()
