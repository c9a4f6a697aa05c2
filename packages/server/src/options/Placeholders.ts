/** Recognizes values that another tool is meant to replace before a program reads them. */

/** As dotenvx, SOPS, Jasypt and Ansible write them. */
const encrypted = /^(encrypted:(?!\d+(,|$))|ENC[[(]|\$ANSIBLE_VAULT;)/

/** `vault:12000` is the address of a peer. */
const secretReference =
  /^((op|bws?|pass|keeper|sm|berglas|doppler|infisical|ref\+\w+):\/\/|(vault|ssm|secretsmanager):\S*\/|arn:aws[\w-]*:(secretsmanager|ssm):|@Microsoft\.KeyVault\()/

const template = /\{\{.*\}\}|<%.*%>/

/** What the value looks like; undefined for an ordinary one. A random password may contain the marks of a template. */
export const findPlaceholder = (value: string, isSecret: boolean): string | undefined => {
  if (encrypted.test(value)) return "an encrypted value"
  if (secretReference.test(value) || (isSecret && /^[a-z][a-z\d+-]+:\/\//.test(value))) {
    return "a reference to a secret manager"
  }
  const found = template.exec(value)?.[0]
  return found !== undefined && (!isSecret || found === value) ? "a template" : undefined
}
