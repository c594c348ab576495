/** Warns of valid settings that were probably meant differently. Existing nodes rely on what they mean. */
import { fewMillicores } from '../../protocol/base/quantity.ts'
import { isPlainObject } from '../../protocol/base/schema.ts'
import { isFewCpu } from '../../protocol/input/cpu-warnings.ts'
import type { Input } from '../../protocol/input/normalize.ts'

export interface SettingWarning {
  readonly code: 'few-millicores' | 'unquoted-number'
  readonly message: string
}

export type Warn = (warning: SettingWarning) => void

export function warnOfFewMillicores(cpu: number | undefined, warn: Warn): void {
  if (isFewCpu('total', cpu))
    warn({ code: 'few-millicores', message: `--cpu ${fewMillicores(cpu)}` })
}

/** YAML reads `kernel: 5.10` as the number 5.1, and `name: 007` as 7. */
export function warnOfChangedNumbers(input: Input, file: string, warn: Warn): void {
  const compare = (path: string, value: unknown, written: unknown): void => {
    if (typeof value === 'number' && String(value) !== written) {
      const message = `${path} in ${file} is read as ${value}: write "${written}" in quotes to keep it`
      warn({ code: 'unquoted-number', message })
    } else if (isPlainObject(value) && isPlainObject(written))
      for (const [key, each] of Object.entries(value)) compare(`${path}.${key}`, each, written[key])
  }
  const texts = input.asTexts()
  if (!isPlainObject(input.value) || !isPlainObject(texts)) return
  for (const name of ['name', 'labels']) compare(name, input.value[name], texts[name])
}
