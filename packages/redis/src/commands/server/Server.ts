import { fail, map, ok } from "../../protocol/Reply.ts"
import { type Definitions, type Handler, keyless } from "../../state/Command.ts"
import { timeoutAfter, toBetween, toInteger, wrongSubcommand } from "../arguments/Parsing.ts"
import { describeCommand, listFamilies } from "./CommandInfo.ts"
import { info } from "./Info.ts"
import { settingCommands } from "./Settings.ts"

const readSlowLog: Handler = ({ server }, args) => {
  if (args.length > 1) wrongSubcommand("SLOWLOG", "GET")
  const count = toBetween(args.at(0) ?? "10", -1, 2n ** 63n - 1n, "count should be greater than or equal to -1")
  return server.activity.slowLog.slice(0, count < 0 ? undefined : count).map((one) => [
    one.id,
    Math.floor(one.at / 1000),
    Math.round(1000 * one.ms),
    [...one.words],
    one.address,
    one.clientName
  ])
}

/** A write is answered only when a quorum has it, so there is nothing to wait for. The rest of that quorum counts. */
const countCopies: Handler = ({ now, server }, [replicas, timeout]) => {
  toInteger(replicas)
  timeoutAfter(toInteger(timeout, "timeout is not an integer or out of range"), now)
  return Math.floor(server.voters / 2)
}

const describeCommands: Handler = ({ server: { table: { commands } } }, names) => {
  if (names.length > 10 * commands.length) fail("too many command names")
  return (names.length > 0 ? names : listFamilies(commands)).map((name) =>
    describeCommand(commands, name.toLowerCase())
  )
}

export const serverCommands: Definitions = {
  COMMAND: keyless(-1, describeCommands),
  "COMMAND COUNT": keyless(2, ({ server }) => listFamilies(server.table.commands).length),
  // At this error, redis-cli uses the help that is built into it.
  "COMMAND DOCS": keyless(-2, () => fail("distkv has no help texts for commands: see Redis' documentation")),
  "COMMAND INFO": keyless(-2, describeCommands),
  "COMMAND LIST": keyless(-2, ({ server }, args) => {
    if (args.length > 0) fail("distkv does not support FILTERBY")
    return server.table.commands.map(({ name }) => name)
  }),
  ...settingCommands,
  INFO: keyless(-1, info),
  // Exporters ask for these. They are empty, as in a Redis whose monitor and tracking are switched off.
  "LATENCY HISTOGRAM": keyless(-2, () => map([]), "noScript"),
  "LATENCY LATEST": keyless(2, () => [], "noScript"),
  ROLE: keyless(1, () => ["master", 0, []], "noScript"),
  "SLOWLOG GET": keyless(-2, readSlowLog),
  "SLOWLOG LEN": keyless(2, ({ server }) => server.activity.slowLog.length),
  "SLOWLOG RESET": keyless(2, ({ server }) => {
    server.activity.slowLog.length = 0
    return ok
  }),
  TIME: keyless(1, ({ now }) => [String(Math.floor(now / 1000)), String(now % 1000 * 1000)]),
  WAIT: keyless(3, countCopies, "noScript")
}
