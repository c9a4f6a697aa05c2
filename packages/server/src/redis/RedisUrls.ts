/** Finds the URLs in a service's variables that lead to its own node, and gives them that node's password. */

/** The scheme, host and port, in one spelling. */
export const describePlace = ({ hostname, port, protocol }: URL): string =>
  `${protocol}//${hostname === "localhost" ? "127.0.0.1" : hostname}:${port || 6379}`

/** Null unless the text is a URL of the node. */
export const parseOwn = (text: string, own: URL): URL | null => {
  const url = URL.parse(text)
  return url !== null && describePlace(url) === describePlace(own) ? url : null
}

/**
 * The variables that are URLs of the node without a password, with that of `own` added. So the service is not locked
 * out by `redis.password` or by the cluster's first token.
 */
export const addPasswords = (variables: NodeJS.ProcessEnv, own: URL): Record<string, string> =>
  Object.fromEntries(
    Object.entries(variables).flatMap(([name, text = ""]) => {
      const url = parseOwn(text, own)
      return url?.password !== ""
        ? []
        : [[name, Object.assign(url, { username: own.username, password: own.password }).href]]
    })
  )
