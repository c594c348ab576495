/** Finds the name that somebody meant when they misspelt one. Case, `-` and `_` make no difference. */

/** Returns the name that is most like the wrong one. Undefined if there are no names. */
export function nearest(wrong: string, names: readonly string[]): string | undefined {
  const distances = names.map((name) => distance(wrong, name))
  return names[distances.indexOf(Math.min(...distances))]
}

/** Returns the name if it is so near that it was probably meant: at most two letters and less than half are wrong. */
export function misspelt(wrong: string, names: readonly string[]): string | undefined {
  const { length } = plain(wrong.slice(0, lengthMax))
  const name = nearest(
    wrong,
    names.filter((each) => Math.abs(plain(each).length - length) <= 2),
  )
  if (name === undefined) return undefined
  const wrongLetters = distance(wrong, name)
  return wrongLetters <= 2 && wrongLetters < name.length / 2 ? name : undefined
}

/** No name is longer than that. It bounds the work. */
const lengthMax = 80

/** How many letters have to be added, removed or replaced. Two neighbours that changed places count as one. */
function distance(wrong: string, name: string): number {
  const [a, b] = [plain(wrong.slice(0, lengthMax)), plain(name)]
  let before: number[] = []
  let row = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1]
    for (let j = 0; j < b.length; j++) {
      const replaced = row[j]! + (a[i] === b[j] ? 0 : 1)
      const isSwapped = i > 0 && j > 0 && a[i] === b[j - 1] && a[i - 1] === b[j]
      const swapped = isSwapped ? before[j - 1]! + 1 : replaced
      next.push(Math.min(replaced, swapped, row[j + 1]! + 1, next[j]! + 1))
    }
    before = row
    row = next
  }
  return row[b.length]!
}

function plain(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '')
}
