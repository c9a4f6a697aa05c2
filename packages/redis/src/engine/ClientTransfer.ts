/** Carries a client from one engine to another. */
import { findCommand } from "../commands/Table.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { Client } from "../state/Client.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import type { ServerState } from "../state/ServerState.ts"
import { Transaction } from "../state/Transaction.ts"

const listIfAny = (names: ReadonlySet<Bytes>): Array<Bytes> | undefined => names.size === 0 ? undefined : [...names]

/** All but the transaction and the subscriptions. */
const saveRest = (client: Client): ClientState => {
  const { address, connectedAt, localAddress, name, protocol, server } = client
  const blocked = server.blocked.find(client)
  return {
    address,
    localAddress,
    connectedAt,
    database: client.db.index,
    protocol,
    name,
    watching: server.watches.has(client),
    blocked: blocked === undefined ? client.resumed : { request: blocked.request, deadline: blocked.deadline }
  }
}

export const saveClient = (client: Client): ClientState => {
  const { server: { subscriptions }, transaction } = client
  return {
    ...saveRest(client),
    transaction: transaction &&
      { requests: transaction.queued.map(({ request }) => request), refused: transaction.refused },
    channels: listIfAny(subscriptions.channels.namesOf(client)),
    patterns: listIfAny(subscriptions.patterns.namesOf(client))
  }
}

export const takeStateChange = (client: Client): StateChange => {
  const { subscriptionChanges: subscriptions, transaction: open } = client
  client.subscriptionChanges = []
  if (!client.isSubscribed && open === undefined) return { state: saveRest(client) }
  const transaction = open && { queued: open.queued.length, refused: open.refused }
  return { state: null, partial: { rest: saveRest(client), subscriptions, transaction } }
}

export const restoreClient = (server: ServerState, id: number, state: ClientState): Client => {
  const client = new Client(server, id, state)
  for (const name of state.channels ?? []) server.subscriptions.channels.add(client, name)
  for (const name of state.patterns ?? []) server.subscriptions.patterns.add(client, name)
  if (state.watching === true) server.watches.invalidate(client)
  if (state.transaction === undefined) return client
  client.transaction = new Transaction()
  client.transaction.refused = state.transaction.refused
  for (const request of state.transaction.requests) {
    // The other engine may be of a newer version, with more commands.
    const command = findCommand(request)
    if (command === undefined) client.transaction.refused = true
    else client.transaction.add(command, request)
  }
  return client
}
