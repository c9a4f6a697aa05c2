/** The addresses at which clients reach a node. */
import { parseEndpoint, parseHostPort } from "@distkv/core/internal/contract"

const defaultSshPort = 12_000

/** A proxy may serve a node below a path. */
const parseHttpUrl = (text: string): string | undefined => {
  const [, start = text, path = ""] = /^(https?:\/\/[^/]+)(\/[^?#\s\\]*)$/i.exec(text) ?? []
  const origin = parseEndpoint(start)
  return origin === undefined ? undefined : origin + new URL(origin + path).pathname.replace(/\/+$/, "")
}

/** Normalizes `HOST:PORT`, or a URL without a query; undefined for anything else. Nodes ignore an SSH user name. */
export const parseNodeUrl = (text: string): string | undefined => {
  const authority = /^ssh:\/\/(?:[\w.-]+@)?([^/?#\s\\]+)\/?$/i.exec(text)?.[1]
  if (authority === undefined) return parseHttpUrl(text)
  const origin = parseEndpoint(`http://${authority}`)
  if (origin === undefined) return undefined
  return `ssh://${new URL(origin).hostname}:${parseHostPort(authority)?.port ?? defaultSshPort}`
}
