/** Reads CPU and sizes in flags, in the same forms as in a job file. */
import { InvalidArgumentError } from 'commander'
import { type AmountUnit, fewMillicores, parseAmount } from '../../protocol/base/quantity.ts'

export function readAmount(unit: AmountUnit, text: string): number {
  const amount = parseAmount(unit, text)
  if (typeof amount === 'number') return amount
  throw new InvalidArgumentError(`${text} ${amount.problem}.`)
}

/** Reads the CPU of a quota. Below the default request of a task, cores were probably meant. */
export function readTotalCpu(text: string): number {
  const cpu = readAmount('millicores', text)
  if (/^[1-9][0-9]?$/.test(text.trim()))
    process.stderr.write(`warning: cpu=${fewMillicores(cpu)}\n`)
  return cpu
}
