import { assert, it } from "vitest"
import { limitsBeforeLogin, requestLimits } from "../../src/protocol/Limits.ts"
import { encodeReply, ReplyError } from "../../src/protocol/Reply.ts"
import { parseReply } from "../../src/protocol/ReplyParser.ts"
import { parseInChunks } from "../fuzz/Requests.ts"

const parse = (input: string, chunkBytes = 1 << 20, limits = requestLimits): Array<unknown> =>
  parseInChunks(Buffer.from(input, "latin1"), chunkBytes, limits)

it("requests are the same however they are cut into chunks", () => {
  const input =
    '*2\r\n$4\r\nECHO\r\n$12\r\n\r\n\0\xff12345678\r\n*0\r\n*-1\r\n\r\n SET "a\\x41\\n" \'b\\\' c\' ""\r\nPING\n'
  for (let size = 1; size <= input.length; size++) {
    assert.deepEqual(parse(input, size), [["ECHO", "\r\n\0\xff12345678"], ["SET", "aA\n", "b' c", ""], ["PING"]])
  }
})

it.each([
  ["invalid multibulk length", "*x\r\n"],
  ["invalid multibulk length", "*1048577\r\n"],
  ["invalid bulk length", "*1\r\n$-1\r\n"],
  ["invalid bulk length", "*1\r\n$67108865\r\n"],
  ["expected '$', got '*'", "*1\r\n*1\r\n"],
  ["unbalanced quotes in request", 'GET "a"b\r\n'],
  ["too big inline request", "a".repeat(70_000)],
  ["too big bulk count string", `*1\r\n$${"1".repeat(70_000)}`]
])("bad input ends the requests with: %s", (problem, input) => {
  assert.deepEqual(parse(`PING\r\n${input}PING\r\n`), [["PING"], `-ERR Protocol error: ${problem}\r\n`])
})

it("only small requests are taken before the login", () => {
  for (const [count, bytes] of [[11, 1], [1, 20_000], [5, 16_000]] as const) {
    const input = encodeReply(new Array<string>(count).fill("a".repeat(bytes)), 2)
    assert.isArray(parse(input)[0])
    assert.match(String(parse(input, 1000, limitsBeforeLogin)[0]), /^-ERR Protocol error/)
  }
})

it.each(["POST / HTTP/1.1", "GET /a HTTP/1.1", "Host: a"])("nothing runs after the line %s", (line) => {
  assert.deepEqual(parse(`${line}\r\nFLUSHALL\r\n`), [""])
})

it("an error cannot carry a second reply", () => {
  assert.equal(encodeReply(new ReplyError("ERR a\r\n+OK"), 2), "-ERR a  +OK\r\n")
})

it("a server's reply may be incomplete, but not malformed", () => {
  assert.isUndefined(parseReply(Buffer.from("*2\r\n:1\r\n$2\r\na"), 0))
  for (const input of ["HTTP/1.1 400\r\n", "$x\r\n", "*1\r\n".repeat(1000)]) {
    assert.throws(() => parseReply(Buffer.from(input), 0), "not in Redis' protocol")
  }
})
