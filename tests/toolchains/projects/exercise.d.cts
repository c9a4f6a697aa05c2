export const exercise: (distkv: object, folder: string) => Promise<string>
export const makeHandlers: (kv: object, version: string) => Record<"sendMail" | "report", (job: object) => unknown>
