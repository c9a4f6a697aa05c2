/** Decides whom a mounted dashboard serves, and which calls. */
import { Effect, Predicate } from "effect"
import { jobRoutes } from "../http/inspection/JobRoutes.ts"
import type { Incoming } from "./Messages.ts"
import type { MountOptions } from "./MountOptions.ts"

const noAuthorize = "this dashboard admits nobody, because it lacks the option authorize. Pass a function of the " +
  "request that returns true for your admins, or () => true if the dashboard is behind your own login"

/** A function that throws is a defect. Only true admits, since a response that refuses would be truthy too. */
export const refuseStrangers = Effect.fnUntraced(function*(
  { authorize }: MountOptions,
  { original }: Incoming
): Effect.fn.Return<string | null> {
  if (authorize === undefined) return noAuthorize
  const given = authorize(original as never)
  const verdict = Effect.isEffect(given)
    ? yield* Effect.orDie(given as Effect.Effect<unknown, unknown>)
    : Predicate.isPromiseLike(given)
    ? yield* Effect.promise(() => given)
    : given
  return verdict === true ? null : "the dashboard's function authorize has not returned true for this request"
})

/**
 * A browser adds the login's cookie to the requests of any site. Forms and images cannot send our header, and scripts
 * only if the application allows CORS. For those, browsers send `Sec-Fetch-Site`, or over plain HTTP only `Origin`.
 */
export const refuseOtherSites = ({ header }: Incoming): string | null => {
  if (header("distkv-dashboard") === undefined) return "a call of the dashboard needs the header Distkv-Dashboard"
  const [site, origin] = [header("sec-fetch-site"), header("origin")]
  if (site !== undefined) return site === "same-origin" ? null : "requests from other sites are refused"
  // `X-Forwarded-Host` does not count, because a script can set it.
  return origin === undefined || URL.parse(origin)?.host === (header("host") ?? "").toLowerCase()
    ? null
    : "requests from other sites are refused; behind a proxy, use HTTPS or pass on the Host header"
}

/** These show no keys, or hide them from the access "jobs". */
const statusRoutes = /^GET \/(v1\/cluster|dashboard\/(counters|redis))$/
/** What the views of keys, watches, locks and workflows call. No access reaches tokens, backups or the membership. */
const keyRoutes =
  /^(GET \/(v1\/(kv|watch|leases\/-?\d+)|dashboard\/(leases|workflows(\/runs?)?))|(PUT|DELETE) \/v1\/kv)$/

/** `line` is a method and a path, and `askedPrefix` the parameter `prefix`. */
export const refuseByAccess = (
  { access, prefix }: MountOptions,
  line: string,
  askedPrefix: string | undefined
): string | null => {
  if (access === "read" && !line.startsWith("GET ")) return 'this dashboard has the access "read", and changes nothing'
  if (jobRoutes.has(line)) {
    return access !== "jobs" || (askedPrefix ?? prefix) === prefix
      ? null
      : `this dashboard shows only the queues below ${JSON.stringify(prefix)}: see its option prefix`
  }
  if (statusRoutes.test(line)) return null
  if (!keyRoutes.test(line)) return "the dashboard has no such call"
  return access === "jobs" ? 'this dashboard shows only jobs: keys need the access "read" or "admin"' : null
}
