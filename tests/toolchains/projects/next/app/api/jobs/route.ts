import "../../../lib/jobs"

export const POST = (): Response => new Response("loaded")
