/** Runs checks that may take long. They are generators, and the event loop gets its turn wherever they yield. */
import { Slices } from '../../../base/slices.ts'
import { OverBudget } from '../cel/budget.ts'
import type { Remark } from '../translate/fields.ts'

/** An undefined is only a place for a pause. */
export type Findings = Iterable<Remark | undefined>

const remarksMax = 50

export async function collect(findings: Findings): Promise<Remark[]> {
  const slices = new Slices()
  const remarks: Remark[] = []
  try {
    for (const finding of findings) {
      if (finding !== undefined) remarks.push({ ...finding, path: finding.path || '<nil>' })
      if (remarks.length >= remarksMax) break
      if (slices.isOver) await slices.pause()
    }
  } catch (error) {
    if (!(error instanceof OverBudget)) throw error
    remarks.push({ path: '<nil>', message: `Forbidden: ${error.message}` })
  }
  return remarks
}

export function when(isWrong: unknown, path: string, message: string): Remark | undefined {
  return isWrong ? { path, message } : undefined
}

/** Returns a value as a message shows it. */
export function quoted(value: unknown): string {
  const text = JSON.stringify(value) ?? '""'
  return text.length > 200 ? `${text.slice(0, 200)}...` : text
}

export function unsupported(value: unknown, supported: readonly unknown[]): string {
  const shown = supported.slice(0, 100).map(quoted)
  return `Unsupported value: ${quoted(value)}: supported values: ${shown.join(', ')}`
}

export function oneOf(
  path: string,
  value: unknown,
  supported: readonly string[],
): Remark | undefined {
  if (!value) return { path, message: 'Required value' }
  return when(!supported.includes(value as string), path, unsupported(value, supported))
}

export function tooMany(
  path: string,
  { length }: { readonly length: number },
  most: number,
): Remark | undefined {
  return when(length > most, path, `Too many: ${length}: must have at most ${most} items`)
}
