/** Rewrites the short forms of cron patterns. Only the result is stored, so equal patterns have one text. */

export const nicknames: ReadonlyMap<string, string> = new Map([
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
  ["@monthly", "0 0 1 * *"],
  ["@weekly", "0 0 * * 0"],
  ["@weekdays", "0 0 * * 1-5"],
  ["@weekends", "0 0 * * 0,6"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@hourly", "0 * * * *"],
  ["@minutely", "* * * * *"],
  ["@secondly", "* * * * * *"]
])

const saturday = 6
/** The last value of each field, from the second to the weekday. */
const lastValues: ReadonlyArray<number> = [59, 59, 23, 31, 12, saturday]

/** A step without a range, such as `5/15`, goes on to the field's last value. Sunday, also as 7, begins the week. */
const expandSteps = (field: string, last: number | undefined): string =>
  field.replaceAll(
    /(?<=^|,)(\d*|[a-z]{3})(?=\/)/gi,
    (first) => first === "" ? "*" : `${last === saturday && first === "7" ? 0 : first}-${last}`
  )

/** Other patterns keep even their white space, because a changed text would count as a new pattern. */
export const expandPattern = (pattern: string): string => {
  const lasts = lastValues.slice(-pattern.trim().split(/\s+/).length)
  return nicknames.get(pattern.trim().toLowerCase()) ??
    pattern.replaceAll(/\S+/g, (field) => expandSteps(field, lasts.shift()))
}

/** Why a pattern may mean something else to its author than here; null if it does not. */
export const findOtherDialect = (pattern: string): string | null => {
  const fields = pattern.trim().split(/\s+/, 8).reverse()
  // From the end, the weekday is the first field, and the day of the month the third.
  if (fields.some((field, place) => field.includes("?") && place !== 0 && place !== 2)) {
    return "has a ? that is not for a day, as patterns of AWS with a year do. Leave the year out, and write weekdays " +
      "as names, since 1 is Monday here"
  }
  return /(^|,)(0+|sun)-sun/i.test(fields[0]!)
    ? "has a range from Sunday to Sunday. Write SUN for that day, or * for every day"
    : null
}
