import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { push, type Reply, several } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import type { SubscriptionKind } from "../state/ClientState.ts"
import { allKeys, type Definitions, type Handler, keyless, keysAt, publishes } from "../state/Command.ts"
import { wrongSubcommand } from "./arguments/Parsing.ts"

const confirm = (client: Client, action: string, kind: SubscriptionKind, name: Bytes | null): Reply =>
  push([action, name, client.server.subscriptions.countOf(client, kind)])

const subscribe = (action: string, kind: SubscriptionKind): Handler => (client, names) => {
  const { server } = client
  return server.subscriptions[kind].findRefusal(client, names) ?? several(names.map((name) => {
    server.subscriptions.change(client, kind, name, true)
    if (kind !== "shardChannels") server.notifications.noteSubscription(name)
    return confirm(client, action, kind, name)
  }))
}

const unsubscribe = (action: string, kind: SubscriptionKind): Handler => (client, args) => {
  const index = client.server.subscriptions[kind]
  const names = args.length > 0 ? args : [...index.namesOf(client)]
  if (names.length === 0) return confirm(client, action, kind, null)
  return several(names.map((name) => {
    client.server.subscriptions.change(client, kind, name, false)
    return confirm(client, action, kind, name)
  }))
}

const listChannels = (subcommand: string, kind: SubscriptionKind): Handler => ({ server }, args) => {
  if (args.length > 1) wrongSubcommand("PUBSUB", subcommand)
  const channels = [...server.subscriptions[kind].names()]
  return channels.filter((channel) => matchesGlob(args.at(0) ?? "*", channel, server.timeLimit))
}

const countSubscribers = (kind: SubscriptionKind): Handler => ({ server }, names) =>
  names.flatMap((name) => [name, server.subscriptions[kind].clientsOf(name).size])

export const pubSubCommands: Definitions = {
  PSUBSCRIBE: keyless(-2, subscribe("psubscribe", "patterns"), "noScript", "whileSubscribed"),
  PUBLISH: publishes(3, ({ server }, [channel, message]) => server.subscriptions.publish(channel, message)),
  "PUBSUB CHANNELS": keyless(-2, listChannels("CHANNELS", "channels")),
  "PUBSUB NUMPAT": keyless(2, ({ server }) => server.subscriptions.patterns.size),
  "PUBSUB NUMSUB": keyless(-2, countSubscribers("channels")),
  "PUBSUB SHARDCHANNELS": keyless(-2, listChannels("SHARDCHANNELS", "shardChannels")),
  "PUBSUB SHARDNUMSUB": keyless(-2, countSubscribers("shardChannels")),
  PUNSUBSCRIBE: keyless(-1, unsubscribe("punsubscribe", "patterns"), "noScript", "whileSubscribed"),
  SPUBLISH: publishes(
    3,
    ({ server }, [name, message]) => server.subscriptions.publishToShard(name, message),
    keysAt(1, 1)
  ),
  SSUBSCRIBE: keyless(-2, subscribe("ssubscribe", "shardChannels"), "noScript", "whileSubscribed", allKeys),
  SUBSCRIBE: keyless(-2, subscribe("subscribe", "channels"), "noScript", "whileSubscribed"),
  SUNSUBSCRIBE: keyless(-1, unsubscribe("sunsubscribe", "shardChannels"), "noScript", "whileSubscribed", allKeys),
  UNSUBSCRIBE: keyless(-1, unsubscribe("unsubscribe", "channels"), "noScript", "whileSubscribed")
}
