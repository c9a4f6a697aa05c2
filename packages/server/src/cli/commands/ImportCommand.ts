/** `import`: stores the keys of an export. */
import { SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { endpoints, Json, repeated, timeout, toggle } from "../Flags.ts"

export const importCommand = Command.make("import", {
  endpoints,
  timeout,
  overwrite: toggle("overwrite", "Replace keys that exist with another value, instead of keeping them"),
  allowEmpty: toggle(
    "allow-empty",
    "Import an export of etcd whose values are all empty. With --overwrite, also replace a value with an empty one"
  ),
  withTtl: toggle("with-ttl", "Import keys with a TTL too, and count their remaining time from now"),
  include: repeated(
    "include",
    SettingText.text,
    "Import the keys with this prefix even if they look like distkv's own records"
  ).pipe(Flag.withDefault([])),
  consul: toggle("consul", "Read records with only a key and a value as Consul's: a plain key, and base64"),
  dryRun: toggle("dry-run", "Only count the keys, and change nothing"),
  file: Argument.String("file").pipe(Argument.withDescription("The file with the keys, or - for standard input"))
}, (flags) =>
  Effect.gen(function*() {
    const { importKeys } = yield* Effect.promise(() => import("../import/importKeys.ts"))
    yield* importKeys({ ...flags, json: yield* Json })
  })).pipe(
    Command.withDescription("Store the keys of a JSON export from distkv, Consul or etcd"),
    Command.withExamples([
      {
        command: "distkv list --json users/ --data-dir earlier | distkv import - --data-dir n1",
        description: "Copy missing keys back from a restored node"
      },
      { command: "distkv import consul.json --overwrite --dry-run", description: "Count what an import would replace" }
    ])
  )
