/** The patterns of policies and constraints. */

/**
 * Whether the text matches one of the alternatives of a glob with `*` and `?`. It backtracks only to the last star, so
 * the worst case is the product of the two lengths, 256 × 1024 steps.
 */
export function matchesGlob(pattern: string, text: string): boolean {
  return pattern.split('|').some((alternative) => matchesAlternative(alternative, text))
}

function matchesAlternative(pattern: string, text: string): boolean {
  let p = 0
  let t = 0
  let star = -1
  let resume = 0
  while (t < text.length) {
    if (pattern[p] === '*') {
      star = p++
      resume = t
    } else if (pattern[p] === '?' || pattern[p] === text[t]) {
      p++
      t++
    } else if (star >= 0) {
      p = star + 1
      t = ++resume
    } else return false
  }
  while (pattern[p] === '*') p++
  return p === pattern.length
}
