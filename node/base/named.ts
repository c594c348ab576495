/** Lists names in a sentence, which stays short however many there are. */
const namedMax = 5

export function named(names: readonly string[]): string {
  const rest = names.length > namedMax ? ` and ${names.length - namedMax} more` : ''
  return `${names.slice(0, namedMax).join(', ')}${rest}`
}
