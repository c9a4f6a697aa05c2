/** The page of errors, from their classes and the statuses that they map to. */
import ts from "typescript"
import { listAlternatives, load, parse, type PromiseApi, readComment } from "./Definitions.ts"
import { code, page, table } from "./Markdown.ts"

const remedies: Readonly<Record<string, string>> = {
  Aborted: "Your `signal` ended the call. Check `applied`, because a write that was sent may still take effect.",
  AlreadyOpened: "Stop that process, use another directory, or [`connect`](../guides/remote-client.md) to its node.",
  Compacted: "Read the current state instead, or restart the watch with `initial: true`.",
  CompareFailed: "[Try again](../guides/atomic-updates.md#compare-and-swap) from `current`.",
  DeadlineExceeded: "Retry, perhaps with a longer `timeout`.",
  DecodeFailed: "Correct the value or the schema, or [skip it](../guides/collections.md#failures).",
  Forbidden: "Check the token's [role and prefixes](../operations/authentication.md#roles-and-prefixes).",
  InvalidRequest: "Correct the call. Over HTTP, the status is 413 with `tooLarge`, and 409 with `reused`.",
  KeyNotFound: "With Promises, `get` returns null instead. For `update`, pass `initial`.",
  LeaseExists: "Choose another id, or leave it out.",
  LeaseNotFound: "Take a new lease, and write its keys again.",
  LockLost: "Stop the work, and assume that [another holder](../guides/locks.md#failures) has started.",
  LockTimeout: "Try later, or [see who holds the lock](../guides/locks.md#see-who-holds-a-lock).",
  MembershipRejected: "See the [rules for changes](membership.md#add-and-remove-members).",
  NoLeader: "Retry after a pause. If it lasts, see [Troubleshooting](../operations/troubleshooting.md).",
  NotFound: "Check the path or the member's id.",
  OutcomeUnknown: "Do not retry blindly: see [Errors and retries](../guides/errors-and-retries.md).",
  Overloaded: "If it repeats, send less, or [add what is short](limits.md#reasons-for-overloaded).",
  SessionExpired: "Read the data to see what happened, and open a new session.",
  Shutdown: "Make no calls after `close()`. With a client, check the endpoints.",
  StorageFailed: "See [Troubleshooting](../operations/troubleshooting.md#a-node-stops-or-does-not-start).",
  StorageFull: "[Free some space](disk-space.md#when-the-disk-is-full), and retry.",
  Unauthorized: "[Send a valid token](../operations/authentication.md#send-a-token)."
}

const exitMeanings: Readonly<Record<string, string>> = {
  done: "The command succeeded.",
  failed: "It failed and had no effect, so you may retry. The exception is `OutputFailed`, below.",
  usage: "It was called incorrectly.",
  keyNotFound: "The key was not found.",
  compareFailed: "The condition of `--if-revision` or `--create` was not met.",
  noLeader: "There was no leader before the deadline. You may retry.",
  outcomeUnknown: "It may have taken effect. Check before you retry.",
  notAuthorised: "The credentials were refused.",
  lockLost: "`lock` or `elect` lost its lock. Otherwise they exit, as `run` does, with the status of their command.",
  commandNotExecutable: "The command of `lock`, `elect` or `run` cannot be run.",
  commandNotFound: "The command of `lock`, `elect` or `run` was not found."
}

const lookUp = (texts: Readonly<Record<string, string>>, name: string): string => {
  const text = texts[name]
  if (text === undefined) throw new Error(`${name} needs a line in ${import.meta.filename}`)
  return text
}

const closing = `\
After SIGINT (Ctrl-C) or SIGTERM, a shell reports 130 or 143, and a write may have taken effect. \`start\`, \`demo\` and \`bench\`
exit with 0 instead.

## Errors as JSON

With \`--json\`, a command prints its failure as one object on standard error, with \`code\`, \`message\`, \`applied\` and the
error's own fields. If a command fails midway, \`applied\` is \`"unknown"\`, and after a long delete \`deleted\` says how many keys are gone.
Commands have these further codes:

| code | meaning |
|---|---|
| \`Usage\` | The command was called incorrectly. |
| \`Failed\` | It failed for a reason of its own. |
| \`OutputFailed\` | Its output could not be written, but its changes remain in effect. |
| \`Unreachable\` | No node could be reached. |
| \`Defect\` | You have found a bug in distkv. |
| \`Notice\` | The command succeeded, and reports its \`notices\`. |`

export const renderErrors = async ({ checker, findType }: PromiseApi): Promise<string> => {
  const { httpStatus } = await load<{ httpStatus: Record<string, number> }>("core/src/domain/HttpStatus.ts")
  const { ExitStatus, statusForError } = await load<
    { ExitStatus: Record<string, number>; statusForError: (error: unknown) => number }
  >("server/src/cli/ExitStatus.ts")
  const classes = ["core/src/DistKvError.ts", "core/src/collections/DecodeFailed.ts"]
    .flatMap((file) => parse(file).statements.filter(ts.isClassDeclaration))
  const errors = listAlternatives(findType("ErrorFields")).flatMap((type) =>
    listAlternatives(checker.getTypeOfSymbol(type.getProperty("code")!)).map((literal) => {
      const name = (literal as ts.StringLiteralType).value
      const declared = classes.find((one) => one.name?.text === name)
      const applied = declared?.members.filter(ts.isPropertyDeclaration)
        .find((member) => member.name.getText() === "applied")?.initializer?.getText()
      const fields = type.getProperties().map((field) => field.name).filter((field) => field !== "code")
      return { name, applied, fields, comment: declared === undefined ? "" : readComment(declared) }
    })
  ).toSorted((a, b) => a.name < b.name ? -1 : 1)
  return page("Errors and exit statuses", [
    "This page lists every error code. [Errors and retries](../guides/errors-and-retries.md) explains `applied`, and " +
    "how to retry safely.",
    table(
      ["code", "`applied`", "fields", "HTTP status", "exit status"],
      errors.map(({ applied, fields, name }) => [
        `[${code(name)}](#${name.toLowerCase()})`,
        code(applied) || "varies",
        fields.map(code).join(", "),
        String(httpStatus[name] ?? ""),
        name in httpStatus ? String(statusForError({ _tag: name, applied: JSON.parse(applied!) })) : ""
      ])
    ),
    "The field `denied` exists only with Effect. `RemoteDistKv` reports refused credentials as `InvalidRequest` with " +
    "`denied`. `DistKvClient` reports them as `Forbidden`, except in its calls for tokens.",
    ...errors.flatMap(({ comment, name }) => [`## ${name}`, comment, lookUp(remedies, name)]),
    "## Exit statuses",
    table(
      ["status", "meaning"],
      Object.entries(ExitStatus).map(([name, status]) => [String(status), lookUp(exitMeanings, name)])
    ),
    closing
  ])
}
