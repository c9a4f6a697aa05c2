/** Checks a node's key against fingerprints, or against a file in OpenSSH's known_hosts format (see sshd(8)). */
import type { HostPort } from "@distkv/core"
import { createHmac } from "node:crypto"
import { fingerprintOf } from "../keys/AuthorizedKeys.ts"

/** Returns the reason to refuse the key that a host presents, or undefined. */
export type HostCheck = (node: HostPort, blob: Buffer) => string | undefined

export const byFingerprints = (fingerprints: ReadonlyArray<string>): HostCheck => (_node, blob) =>
  fingerprints.includes(fingerprintOf(blob))
    ? undefined
    : `its host key ${fingerprintOf(blob)} is not among those given: this may be another machine`

const matchesPattern = (pattern: string, name: string): boolean => {
  const source = pattern.replace(/[^\w*?]/g, "\\$&").replace(/\*+/g, ".*").replaceAll("?", ".")
  return new RegExp(`^${source}$`, "i").test(name)
}

const matches = (hosts: string, name: string): boolean => {
  if (hosts.startsWith("|1|")) {
    const [salt = "", hash] = hosts.slice(3).split("|")
    return createHmac("sha1", Buffer.from(salt, "base64")).update(name).digest("base64") === hash
  }
  const found = hosts.split(",").filter((pattern) => matchesPattern(pattern.replace(/^!/, ""), name))
  return found.length > 0 && !found.some((pattern) => pattern.startsWith("!"))
}

export const byKnownHosts = (file: string, text: string): HostCheck => {
  const entries = text.split("\n").flatMap((content, index) => {
    const [, marker, hosts, key] = /^(?:@(\S+)\s+)?([^#\s]\S*)\s+\S+\s+(\S+)/.exec(content.trim()) ?? []
    return hosts === undefined ? [] : [{ marker, hosts, key: Buffer.from(key ?? "", "base64"), line: index + 1 }]
  })
  return ({ host, port }, blob) => {
    const its = `its host key ${fingerprintOf(blob)}`
    const revoked = entries.find(({ key, marker }) => marker === "revoked" && key.equals(blob))
    if (revoked !== undefined) return `${its} is revoked in ${file}, line ${revoked.line}`
    const named = (name: string) => entries.filter(({ hosts, marker }) => marker === undefined && matches(hosts, name))
    const known = named(port === 22 ? host : `[${host}]:${port}`)
    // As in OpenSSH, an entry without a port counts if there is none with the port.
    if ((known.length > 0 ? known : named(host)).some(({ key }) => key.equals(blob))) return undefined
    return known[0] === undefined
      ? `${its} is not in ${file}. If distkv keys show prints this fingerprint on the node, give it with ` +
        "--ssh-host-key (hostKeys in code), or add the key to that file"
      : `${its} differs from that in ${file}, line ${known[0].line}: this may be another machine. ` +
        "If the node was replaced, update that line"
  }
}
