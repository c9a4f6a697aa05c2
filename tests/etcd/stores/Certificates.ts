/** An authority for one store, with a certificate for its nodes and one for a client. */
import { type Identity, makeIdentity, needTool } from "@distkv/harness"

export interface Certificates {
  readonly ca: string
  readonly server: Identity
  readonly client: Identity
}

export const makeCertificates = (folder: string, clientName: string): Certificates => {
  needTool("openssl", "install it, since it makes the certificates")
  const authority = makeIdentity(folder, "authority")
  return {
    ca: authority.cert,
    server: makeIdentity(folder, "node", { authority, names: "IP:127.0.0.1" }),
    client: makeIdentity(folder, clientName, { authority })
  }
}
