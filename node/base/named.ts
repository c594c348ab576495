/** Lists names in a sentence, which stays short however many there are. */

export function named(names: readonly string[], max = 5): string {
  const rest = names.length > max ? ` and ${names.length - max} more` : ''
  return `${names.slice(0, max).join(', ')}${rest}`
}
