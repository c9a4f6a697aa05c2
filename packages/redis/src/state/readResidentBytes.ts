/** The resident memory of the process. Linux needs a free descriptor to tell it, so without one this is its peak. */
export const readResidentBytes = (): number => {
  try {
    return process.memoryUsage.rss()
  } catch {
    return 1024 * process.resourceUsage().maxRSS
  }
}
