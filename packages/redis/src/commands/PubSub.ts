import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { fail, push, type Reply, several } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import type { SubscriptionKind } from "../state/ClientState.ts"
import { type Definitions, type Handler, keyless, publishes } from "../state/Command.ts"

const confirm = (client: Client, action: string, name: Bytes | null): Reply =>
  push([action, name, client.server.subscriptions.countOf(client)])

const subscribe = (action: string, kind: SubscriptionKind): Handler => (client, names) =>
  client.server.subscriptions[kind].findRefusal(client, names) ?? several(names.map((name) => {
    client.server.subscriptions.change(client, kind, name, true)
    return confirm(client, action, name)
  }))

const unsubscribe = (action: string, kind: SubscriptionKind): Handler => (client, args) => {
  const index = client.server.subscriptions[kind]
  const names = args.length > 0 ? args : [...index.namesOf(client)]
  if (names.length === 0) return confirm(client, action, null)
  return several(names.map((name) => {
    client.server.subscriptions.change(client, kind, name, false)
    return confirm(client, action, name)
  }))
}

export const pubSubCommands: Definitions = {
  PSUBSCRIBE: keyless(-2, subscribe("psubscribe", "patterns"), "noScript", "whileSubscribed"),
  PUBLISH: publishes(3, ({ server }, [channel, message]) => server.subscriptions.publish(channel, message)),
  "PUBSUB CHANNELS": keyless(-2, ({ server }, args) => {
    if (args.length > 1) fail("unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP.")
    const channels = [...server.subscriptions.channels.names()]
    return channels.filter((channel) => matchesGlob(args.at(0) ?? "*", channel, server.timeLimit))
  }),
  "PUBSUB NUMPAT": keyless(2, ({ server }) => server.subscriptions.patterns.size),
  "PUBSUB NUMSUB": keyless(-2, ({ server }, names) => {
    const { channels } = server.subscriptions
    return names.flatMap((name) => [name, channels.clientsOf(name).size])
  }),
  PUNSUBSCRIBE: keyless(-1, unsubscribe("punsubscribe", "patterns"), "noScript", "whileSubscribed"),
  SUBSCRIBE: keyless(-2, subscribe("subscribe", "channels"), "noScript", "whileSubscribed"),
  UNSUBSCRIBE: keyless(-1, unsubscribe("unsubscribe", "channels"), "noScript", "whileSubscribed")
}
