/** The records that the runs write. Each follows from its number. */
export const prefix = "users/"

export interface User {
  readonly email: string
  readonly team: number
  readonly number: number
}

export const toKey = (number: number): string => `k${number}`

export const makeUser = (number: number): User => ({
  email: `${number}@example.com`,
  team: Math.abs(number) % 10,
  number
})
