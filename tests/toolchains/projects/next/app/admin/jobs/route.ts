import { kv } from "../../../lib/kv"

const isAdmin = (request: Request): boolean => request.headers.get("cookie") === "user=admin"

const dashboard = kv.dashboard({ authorize: () => true })
export const GET = async (request: Request) =>
  isAdmin(request) ? dashboard.fetch(request) : new Response(null, { status: 401 })
export const POST = GET
