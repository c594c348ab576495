/** Reads CPU and sizes in flags, in the same forms as in a job file. */
import { InvalidArgumentError } from 'commander'
import { type AmountUnit, parseAmount } from '../../protocol/base/quantity.ts'

export function readAmount(unit: AmountUnit, text: string): number {
  const amount = parseAmount(unit, text)
  if (typeof amount === 'number') return amount
  throw new InvalidArgumentError(`${text} ${amount.problem}.`)
}
