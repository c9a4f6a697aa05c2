/** The store is loaded by the first request, so that the build does not open it. */
const handle = async (request) => {
  const { answer } = await import("../../store.mjs")
  return Response.json(await answer(request.url, await request.text()))
}

export { handle as GET, handle as POST, handle as PUT }
