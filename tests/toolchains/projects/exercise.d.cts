export const exercise: (distkv: object, folder: string) => Promise<string>
