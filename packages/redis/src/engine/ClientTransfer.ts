/** Carries a client from one engine to another. */
import { findCommand } from "../commands/Table.ts"
import { Client } from "../state/Client.ts"
import { byKind, type ClientState, listIfAny, type StateChange, subscriptionKinds } from "../state/ClientState.ts"
import type { ServerState } from "../state/ServerState.ts"
import { Transaction } from "../state/Transaction.ts"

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
    ...byKind((kind) => listIfAny(subscriptions[kind].namesOf(client)))
  }
}

export const takeStateChange = (client: Client): StateChange => {
  const { subscriptionChanges: subscriptions, transaction: open } = client
  client.subscriptionChanges = []
  if (!client.isSubscribed && open === undefined) return { state: saveRest(client) }
  const transaction = open && { queued: open.queued.length, refused: open.refused }
  return { partial: { rest: saveRest(client), subscriptions, transaction } }
}

export const restoreClient = (server: ServerState, id: number, state: ClientState): Client => {
  const client = new Client(server, id, state)
  for (const kind of subscriptionKinds) {
    for (const name of state[kind] ?? []) server.subscriptions[kind].add(client, name)
  }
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
