/** The page of Redis' commands, from the table and the limits of the engine. */
import { load } from "./Definitions.ts"
import { code, page, table, toOneLine } from "./Markdown.ts"

interface CommandTable {
  readonly groups: Record<string, object>
  readonly leftOut: Record<string, ReadonlyArray<string>>
}

type Limits =
  & Record<`${"maxString" | "maxReply" | "maxLua" | "maxLoadedScript" | "minChangeLimit"}Bytes`, number>
  & Record<`${"maxClientName" | "maxName" | "nameOverhead"}Bytes`, number>
  & { readonly defaultTimeLimitMs: number; readonly requestLimits: Record<"arguments" | "bytes", number> }

type Budget =
  & Record<`${"reply" | "change" | "lua" | "name"}Bytes`, number>
  & { readonly request: Record<"arguments" | "argumentBytes" | "bytes", number> }

const differences: Readonly<Record<string, string>> = {
  "latency": "A write takes milliseconds. A BullMQ worker claims up to `concurrency` jobs in turn before it renews a " +
    "lock, so its `lockDuration` must outlast that many writes.",
  "a full memory": "Moves between lists, and a `SET` of the value that a key has, still work, so workers can drain.",
  "`XREADGROUP` in a full memory":
    "An eighth above `maxMemory`, only consumers without pending entries get new ones. The others get `OOM`.",
  "keyspace notifications":
    "The classes `m` and `n` are refused. If one request's events exceed the limit of a reply, subscribers are closed.",
  "time": "It stands still during a transaction or script, also for `TIME`, which has whole milliseconds.",
  "deadlines": "Those beyond 2^53 milliseconds are rounded.",
  "scores": "A score of -0 is stored as 0.",
  "`CLIENT SETINFO`": "It is accepted, and has no effect.",
  "`COMMAND`": "It gives arities, the main flags and fixed key positions. `COMMAND DOCS` answers with an error.",
  "`CONFIG SET notify-keyspace-events`": "It is stored with the keys, and wins over `redis.notifyKeyspaceEvents`.",
  "`CONFIG SET slowlog-*`": "It lasts until the owner changes. The log has at most 1,024 entries.",
  "`CONFIG SET` of anything else": "It accepts only the present value, and ignores the settings of encodings.",
  "`INFO`, `CLIENT LIST`": "They have fewer fields. Their counters begin anew under each owner.",
  "`INFO`'s CPU time and `used_memory_rss`": "They are those of the owner's whole process, which may be a service.",
  "`LATENCY`": "`LATEST` and `HISTOGRAM` are always empty. Use `SLOWLOG` and `INFO commandstats`.",
  "`OBJECT ENCODING`": "It gives one name for each type, whatever the size.",
  "`PFCOUNT`": "It only reads, and caches no count in the value.",
  "`SCRIPT KILL`": "It finds no script to kill. Commands wait for a slow script, and never get `BUSY`.",
  "`SLOWLOG`": "It times the execution without the commit, includes `EXEC`, and begins anew under each owner.",
  "`SORT` and `…STORE`": "A result that replaces a key of another type wakes the clients that wait for it.",
  "`SORT`": "`ALPHA` compares bytes, in any locale.",
  "`WAIT`": "It never waits, since each answered write is on a quorum. It returns the size of that quorum minus one.",
  "`WATCH`": "It also aborts after a change of owner.",
  "`XGROUP DESTROY`": "It never wakes a blocked `XREAD`.",
  "`XINFO GROUPS`": "`lag` leaves out the entries that were trimmed or deleted before the group read them.",
  "`XADD`, `XTRIM`": "With `~`, they remove entries in blocks of 100, unless fewer than 100 are to stay."
}

const lua: Readonly<Record<string, string>> = {
  "base functions": "`load`, `getfenv`, `setfenv`, `newproxy`, and bytecode in `loadstring`",
  "`string`, `table`, `math`, `coroutine`": "nothing",
  "`redis`": "`acl_check_cmd` and the debugger; `set_repl` has no effect",
  "`cjson`": "`new` and `decode_invalid_numbers`; settings end with the script",
  "`cmsgpack`, `struct`, `bit`": "nothing"
}

const inMiB = (bytes: number): string => `${bytes / 2 ** 20} MiB`

/** `small` is the budget of the smallest container that the manual advises. */
const listLimits = (limits: Limits, small: Budget): Array<Array<string>> => {
  const [closed, discarded] = ["The connection is closed.", "It fails, and its changes are discarded."]
  const [same, seconds] = ["the same", limits.defaultTimeLimitMs / 1000]
  const names = (one: number, all: number): string => `${inMiB(one)} for a connection, and ${inMiB(all)} for all`
  const request = [inMiB(limits.requestLimits.bytes), inMiB(small.request.bytes)]
  return [
    [
      "a key, value or argument",
      inMiB(limits.maxStringBytes),
      inMiB(small.request.argumentBytes),
      "The connection is closed, or the command fails."
    ],
    ["a request", ...request, closed],
    [
      "the arguments of a request",
      limits.requestLimits.arguments.toLocaleString("en"),
      small.request.arguments.toLocaleString("en"),
      closed
    ],
    ["the queued commands of a transaction", ...request, "`EXEC` aborts."],
    [
      `subscriptions and watched keys, at ${limits.nameOverheadBytes} bytes plus the name`,
      names(limits.maxClientNameBytes, limits.maxNameBytes),
      names(small.nameBytes / 4, small.nameBytes),
      "Further ones get `OOM`."
    ],
    ["the reply to a request", inMiB(limits.maxReplyBytes), inMiB(small.replyBytes), discarded],
    [
      "what one request writes",
      `\`maxMemory\`, but at least ${inMiB(limits.minChangeLimitBytes)}`,
      inMiB(small.changeBytes),
      discarded
    ],
    [
      "the CPU time of a script, transaction or pattern",
      `\`redis.scriptTimeout\`, ${seconds} s, since it last deleted something, and twelve times that in all`,
      same,
      discarded
    ],
    [
      "the memory of a script",
      `${inMiB(limits.maxLuaBytes)}, or half of \`maxMemory\` up to 1 GiB if that is more`,
      inMiB(small.luaBytes),
      discarded
    ],
    ["the values of `unpack` or of one `redis.call`", "about 8,000, as in Redis", same, "It raises an error."],
    ["all loaded scripts", inMiB(limits.maxLoadedScriptBytes), same, "Some are forgotten, and get `NOSCRIPT`."]
  ]
}

export const renderRedisCommands = async (): Promise<string> => {
  const { groups, leftOut } = await load<CommandTable>("redis/src/commands/Table.ts")
  const limits = await load<Limits>("redis/src/protocol/Limits.ts")
  const { budgetFor } = await load<{ budgetFor: (bytes: number) => Budget }>("redis/src/protocol/MemoryBudget.ts")
  const list = (names: ReadonlyArray<string>): string => names.map(code).join(", ")
  return page("Redis commands", [
    "These commands run with the options, replies and errors of Redis 7.0, in RESP 2 and 3, on 16 databases.",
    table(["group", "commands"], Object.entries(groups).map(([name, group]) => [name, list(Object.keys(group))])),
    "## What is left out",
    toOneLine(`These commands answer with an error, which the owner also logs once for each name. So do the subcommands
      that are not listed above, such as \`CLIENT TRACKING\`.`),
    table(["feature", "commands"], Object.entries(leftOut).map(([name, names]) => [name, list(names)])),
    "## What differs from Redis",
    table(["subject", "in distkv"], Object.entries(differences)),
    "## Lua",
    toOneLine(`Scripts run in Lua 5.1, and reach no file or socket. Loaded scripts are stored with the keys, so they
      survive restarts. The globals and libraries are read-only, and \`pairs\` does not list their contents.
      Integers behave as in Redis on x86-64: a position in a string has 64 bits, and other arguments keep their low 32.`),
    table(["library", "what is left out"], Object.entries(lua)),
    "## Limits",
    table(["what", "limit", "in a container of 512 MiB", "beyond it"], listLimits(limits, budgetFor(512 * 2 ** 20))),
    toOneLine(`The limits grow with the container, and are all reached at about 3 GiB. With \`--max-old-space-size\`, a
      request may write a sixth of that, and its reply may have a quarter. A single stored value can always be read.`),
    toOneLine(`Other commands wait while a script runs, and \`redis.outageTimeout\` does not end that wait. Removing two
      million jobs of BullMQ in one script takes most of the minute. Outside Linux, and before Node 22.19, the CPU time
      of the whole process counts, but never more than the clock shows.`)
  ])
}
