/** Splits a command into its words, as Compose does with one that is written as a single text. No shell runs it. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'

const word = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:\\.|[^"\\])*")+/gs
const part = /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/gs

/** Returns undefined if a quote is not closed. */
export function shellWords(text: string): string[] | undefined {
  if (text.replace(word, '').trim() !== '') return undefined
  const unquoted = (_: string, escaped?: string, single?: string, double?: string) =>
    escaped ?? single ?? double!.replace(/\\(.)/gs, '$1')
  return (text.match(word) ?? []).map((each) => each.replace(part, unquoted))
}

export function commandOf(field: Field | undefined): string[] | undefined {
  if (field === undefined || field.isList) return field?.texts().map(withoutPlaceholders)
  const words = field.as('a command whose quotes are closed', shellWords)
  // Compose would cut the command off at such a sign, which hides the mistake.
  const sign = String(field.value)
    .match(word)
    ?.find((each) => /^(&&|\|\|?|;|>>?|<)$/.test(each))
  if (sign !== undefined)
    field.remark(
      `No shell runs this command, so its program gets ${sign} as an argument. Write sh -c "…" for a script.`,
    )
  return words?.map(withoutPlaceholders)
}
