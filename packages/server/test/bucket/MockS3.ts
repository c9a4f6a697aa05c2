/** The part of S3's protocol that a bucket uses, in memory, with pages of three keys. It checks no signature. */
import { createHash } from "node:crypto"

export const refusal = (status: number, code: string, headers: Record<string, string> = {}, rest = ""): Response =>
  new Response(`<Error><Code>${code}</Code>${rest}</Error>`, { status, headers })

export class MockS3 {
  readonly objects: Map<string, Uint8Array<ArrayBuffer>> = new Map()
  private readonly dates = new Map<string, string>()

  /** Expects the bucket's name in the path. */
  async answer(request: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(request.url)
    const [, bucket, ...names] = pathname.split("/").map(decodeURIComponent)
    const key = names.join("/")
    if (bucket !== "shop") return refusal(404, "NoSuchBucket")
    if (key === "") return this.list(searchParams)
    if (request.method === "PUT") return this.put(key, request.headers, new Uint8Array(await request.arrayBuffer()))
    if (request.method === "GET") {
      const date = new Date().toUTCString()
      if (!this.objects.has(key)) return refusal(404, "NoSuchKey", { date })
      return new Response(this.objects.get(key), { headers: { date, "last-modified": this.dates.get(key) ?? date } })
    }
    this.objects.delete(key)
    return new Response(null, { status: 204 })
  }

  private put(key: string, headers: Headers, bytes: Uint8Array<ArrayBuffer>): Response {
    const digest = createHash("sha256").update(bytes).digest("hex")
    if (headers.get("x-amz-content-sha256") !== digest) return refusal(400, "XAmzContentSHA256Mismatch")
    // A bucket with Object Lock needs this header.
    const md5 = createHash("md5").update(bytes).digest("base64")
    if (headers.get("content-md5") !== md5) return refusal(400, "InvalidRequest")
    if (headers.get("if-none-match") === "*" && this.objects.has(key)) return refusal(412, "PreconditionFailed")
    this.objects.set(key, bytes)
    this.dates.set(key, new Date().toUTCString())
    return new Response(null, { headers: { etag: `"${digest}"` } })
  }

  private list(query: URLSearchParams): Response {
    const after = query.get("continuation-token")?.slice("&+".length) ?? query.get("start-after") ?? ""
    const all = [...this.objects.keys()].filter((key) => key.startsWith(query.get("prefix") ?? "") && key > after)
      .sort()
    const contents = all.slice(0, 3).map((key) => `<Contents><Key>${key}</Key></Contents>`).join("")
    const token = all.length > 3 ? `<NextContinuationToken>&amp;&#43;${all[2]}</NextContinuationToken>` : ""
    return new Response(
      `<ListBucketResult><IsTruncated>${all.length > 3}</IsTruncated>${contents}${token}</ListBucketResult>`,
      { headers: { date: new Date().toUTCString() } }
    )
  }
}
