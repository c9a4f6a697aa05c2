/** The addresses at which clients reach a node. */
import { parseEndpoint, parseHostPort } from "@distkv/core/internal/contract"

const defaultSshPort = 12_000

/** Normalizes `HOST:PORT`, or a URL without a path; undefined for anything else. Nodes ignore an SSH user name. */
export const parseNodeUrl = (text: string): string | undefined => {
  const authority = /^ssh:\/\/(?:[\w.-]+@)?([^/?#\s\\]+)\/?$/i.exec(text)?.[1]
  if (authority === undefined) return parseEndpoint(text)
  const origin = parseEndpoint(`http://${authority}`)
  if (origin === undefined) return undefined
  return `ssh://${new URL(origin).hostname}:${parseHostPort(authority)?.port ?? defaultSshPort}`
}
