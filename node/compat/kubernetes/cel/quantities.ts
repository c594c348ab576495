/** The quantities of Kubernetes' CEL, such as `quantity('1Gi')`. Their text is the amount in billionths. */
import { nanosOf } from '../schema/quantity.ts'
import { asOpaque, asText, Opaque, succeeds, type Table } from './values.ts'

const nanosPerUnit = 10n ** 9n

function quantityOf(nanos: bigint): Opaque {
  return new Opaque('quantity', String(nanos))
}

function parse(text: string): Opaque {
  const nanos = nanosOf(text)
  if (nanos === undefined) throw new Error('the string is not a quantity such as 500m or 1Gi')
  return quantityOf(nanos)
}

function amountOf(value: unknown): bigint {
  return typeof value === 'bigint' ? value * nanosPerUnit : BigInt(asOpaque('quantity', value))
}

function signOf(amount: bigint): bigint {
  return BigInt(Math.sign(Number(amount)))
}

function isInteger(amount: bigint): boolean {
  const units = amount / nanosPerUnit
  return amount % nanosPerUnit === 0n && BigInt.asIntN(64, units) === units
}

export const quantityFunctions: Table = {
  quantity: ([text]) => parse(asText(text)),
  isQuantity: succeeds(parse),
  sign: ([a]) => signOf(amountOf(a)),
}

export const quantityMethods: Table = {
  sign: quantityFunctions.sign!,
  isInteger: ([a]) => isInteger(amountOf(a)),
  asInteger: ([a]) => {
    if (!isInteger(amountOf(a))) throw new Error('the quantity is not an integer')
    return amountOf(a) / nanosPerUnit
  },
  asApproximateFloat: ([a]) => Number(amountOf(a)) / Number(nanosPerUnit),
  add: ([a, b]) => quantityOf(amountOf(a) + amountOf(b)),
  sub: ([a, b]) => quantityOf(amountOf(a) - amountOf(b)),
  compareTo: ([a, b]) => signOf(amountOf(a) - amountOf(b)),
  isGreaterThan: ([a, b]) => amountOf(a) > amountOf(b),
  isLessThan: ([a, b]) => amountOf(a) < amountOf(b),
}
