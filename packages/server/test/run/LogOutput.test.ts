import { expect, it } from "vitest"
import { LogOutput } from "../../src/cli/node/LogOutput.ts"

it("a reader that comes back gets the first MiB of whole lines, the number of the others, and new lines", async () => {
  let [room, text] = [0, ""]
  const output = new LogOutput((bytes) => {
    if (room === 0) throw Object.assign(new Error("the pipe is full"), { code: "EAGAIN" })
    text += bytes.toString("latin1", 0, room)
    return Math.min(room, bytes.length)
  })
  const print = (line: string): void => output.print(line, (count) => `dropped ${count}`)
  const lines = Array.from({ length: 1030 }, (_, index) => String(index).padEnd(1023))
  lines.forEach(print)
  room = 700
  await expect.poll(() => text.length, { timeout: 60_000 }).toBeGreaterThan(0)
  print("new")
  expect(text.split("\n")).toEqual([...lines.slice(0, 1024), "dropped 6", "new", ""])
})
