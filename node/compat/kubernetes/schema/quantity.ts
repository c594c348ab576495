/** Amounts such as `500m` and `1Gi`, by the rules of `k8s.io/apimachinery/pkg/api/resource`. */

const decimalSuffixes = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const binarySuffixes = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
/** The bounds on the digits keep the arithmetic cheap. No machine has an amount that needs more. */
const pattern =
  /^([+-]?)(\d{0,30})(?:\.(\d{0,30}))?(?:([KMGTPE]i)|[eE]([+-]?\d{1,2})|([numkMGTPE]?))$/
const nanosPerUnit = 10n ** 9n

/**
 * Returns the spelling that Kubernetes answers with: `0.5` is `500m`, and `1024Mi` is `1Gi`. It keeps the family of
 * the suffix, and rounds up to a billionth. Undefined if the text is no quantity.
 */
export function canonicalQuantity(text: string): string | undefined {
  const parsed = parse(text)
  if (parsed === undefined) return undefined
  const { sign, nanos, binary, exponent } = parsed
  if (nanos === 0n) return '0'
  const isBinary = binary && nanos % nanosPerUnit === 0n && nanos >= 1024n * nanosPerUnit
  const amount = isBinary
    ? inBinary(nanos / nanosPerUnit)
    : inDecimal(nanos, exponent !== undefined)
  return sign === '-' ? `-${amount}` : amount
}

/** Returns the amount in billionths, or undefined if the text is no quantity. */
export function nanosOf(text: string): bigint | undefined {
  const parsed = parse(text)
  return parsed?.sign === '-' ? -parsed.nanos : parsed?.nanos
}

function parse(text: string) {
  const [, sign, whole = '', fraction = '', binary, exponent, decimal = ''] =
    pattern.exec(text.trim()) ?? []
  if (whole + fraction === '') return undefined
  const power = exponent ? Number(exponent) + 9 : 3 * decimalSuffixes.indexOf(decimal)
  const factor = 1024n ** BigInt(binarySuffixes.indexOf(binary ?? ''))
  const nanos = scaled(BigInt(whole + fraction) * factor, power - fraction.length)
  return { sign, nanos, binary, exponent }
}

function scaled(digits: bigint, power: number): bigint {
  const ten = 10n ** BigInt(Math.abs(power))
  return power >= 0 ? digits * ten : (digits + ten - 1n) / ten
}

/** Divides by the base as often as it goes without a rest, but at most `most` times. */
function reduce(amount: bigint, base: bigint, most: number): [rest: bigint, steps: number] {
  let [rest, steps] = [amount, 0]
  for (; steps < most && rest % base === 0n; steps++) rest /= base
  return [rest, steps]
}

function inBinary(units: bigint): string {
  const [rest, steps] = reduce(units, 1024n, binarySuffixes.length - 1)
  return `${rest}${binarySuffixes[steps]}`
}

function inDecimal(nanos: bigint, hasExponent: boolean): string {
  const [rest, steps] = reduce(nanos, 1000n, decimalSuffixes.length - 1)
  if (!hasExponent) return `${rest}${decimalSuffixes[steps]}`
  return steps === 3 ? `${rest}` : `${rest}e${3 * steps - 9}`
}
