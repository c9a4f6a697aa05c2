/** Removes secrets from messages that quote a refused argument or variable. */

/** Hides the user, password and query of a value that may be a URL, even one that does not parse. */
export const redactValue = (value: string): string =>
  value.replace(/^(\s*[a-z][\w+.-]*:\/\/)?.*@/is, "$1***@").replace(/^([^?]*[:/][^?]*\?).+/s, "$1***")

/** Hides tokens, and the user and password of URLs, anywhere in a message. */
export const redactMessage = (message: string): string =>
  message.replaceAll(/(:\/\/)[^\s"]*@/g, "$1***@").replaceAll(/\bdkv_\w+/g, "dkv_***")
