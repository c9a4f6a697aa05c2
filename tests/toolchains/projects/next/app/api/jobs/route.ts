// oxlint-disable-next-line import/no-unassigned-import -- the import declares the worker and the schedule
import "../../../lib/jobs"

export const POST = (): Response => new Response("loaded")
