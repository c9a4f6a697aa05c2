/** `dashboard` and `metrics`. Their code is loaded for the first request or scrape. */
import { badPrefix, checkMountOptions, isPrefix, loadDashboard, loadMetricsText } from "@distkv/server/internal"
import { Effect } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Dashboard, MetricsOptions } from "../api/Dashboard.ts"
import type { DistKv } from "../api/DistKv.ts"
import { type Failure, invalid, orThrow, toError } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { type Service, withoutOptions } from "./Service.ts"

type Code = Awaited<ReturnType<typeof loadDashboard>>
type Serve = Effect.Success<ReturnType<Code["startDashboard"]>>

const makeDashboardCall = (kv: Service, runner: Runner): DistKv["dashboard"] => {
  let started: Promise<Effect.Effect<Serve, Failure>> | undefined
  const answer = async (code: Code, ...request: Parameters<Serve>): Promise<Code["closedReply"]> => {
    const start = await (started ??= runner.begin(undefined).acquire(code.startDashboard(kv)))
    const exit = await runner.run("read", undefined, () => Effect.flatMap(start, (serve) => serve(...request)))
    // `serve` turns its own errors into replies, so only a closed store fails.
    return exit._tag === "Success" ? exit.value : code.closedReply
  }
  return (given): Dashboard => {
    const options = orThrow(checkMountOptions(given))
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      if (typeof (response as Partial<ServerResponse> | undefined)?.writeHead !== "function") {
        throw toError(
          invalid(
            "the dashboard takes Node's request and response: in Fastify their raw, in Hono or Next.js use its fetch"
          )
        )
      }
      loadDashboard()
        .then(async (code) => code.writeNodeReply(response, await answer(code, options, code.readNodeRequest(request))))
        .catch((error) => {
          runner.fork(Effect.logError("the dashboard could not answer", error))
          response.destroy()
        })
    }
    const fetch = async (request: Request): Promise<Response> => {
      if (typeof (request as Partial<Request> | undefined)?.headers?.get !== "function") {
        throw toError(invalid("the dashboard's fetch takes a Request, which in Hono is c.req.raw"))
      }
      const code = await loadDashboard()
      return code.toWebResponse(await answer(code, options, code.readWebRequest(request)))
    }
    return Object.assign(handle as (request: object, response: object) => void, { fetch })
  }
}

const readMetrics = (kv: Service, options: Partial<MetricsOptions> | undefined): Effect.Effect<unknown, Failure> => {
  if (options?.format === undefined) return withoutOptions(kv.metrics)(options)
  const { format, prefix = "queue/", ...rest } = options
  if (format !== "prometheus") return Effect.fail(invalid('format must be "prometheus", or be left out for an object'))
  if (!isPrefix(prefix)) return Effect.fail(invalid(badPrefix))
  return withoutOptions(Effect.flatMap(Effect.promise(loadMetricsText), (code) => code.renderMetrics(kv, prefix)))(rest)
}

export const makeMonitoringCalls = (kv: Service, runner: Runner): Pick<DistKv, "dashboard" | "metrics"> => ({
  dashboard: makeDashboardCall(kv, runner),
  metrics:
    ((options?: MetricsOptions) => runner.call("read", options, (rest) => readMetrics(kv, rest))) as DistKv["metrics"]
})
