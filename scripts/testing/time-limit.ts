/**
 * Ends test files that hang. A background file gets almost no CPU while files with real agents run, so its time counts
 * only while none does.
 */
export const timeLimitMs = 1_200_000
const tickMs = 1000

let foregroundFiles = 0

/** Returns a function that is to be called when the file has ended. */
export function limitTime(isBackground: boolean, onOver: () => void): () => void {
  let usedMs = 0
  if (!isBackground) foregroundFiles += 1
  const timer = setInterval(() => {
    if (!isBackground || foregroundFiles === 0) usedMs += tickMs
    if (usedMs >= timeLimitMs) onOver()
  }, tickMs)
  return () => {
    clearInterval(timer)
    if (!isBackground) foregroundFiles -= 1
  }
}
