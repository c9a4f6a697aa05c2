export const POST = async (): Promise<Response> => {
  await import("../../../lib/jobs")
  return new Response("loaded")
}
