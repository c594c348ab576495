/** The string formats that are checked. Others pass, as unknown ones do in Kubernetes. */
import { isIP } from 'node:net'

type Test = (text: string) => boolean

/** No value of these formats is longer, and so their patterns need not be linear. */
function short(pattern: RegExp): Test {
  return (text) => text.length <= 255 && pattern.test(text)
}

function isDate(text: string): boolean {
  const time = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN
  return !Number.isNaN(time) && new Date(time).toISOString().startsWith(text)
}

const isTime = short(/^t([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(z|[+-]\d\d:\d\d)$/i)
const isDateTime: Test = (text) => isDate(text.slice(0, 10)) && isTime(text.slice(10))
const isLabel = short(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/)
const isUuid = short(/^[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}$/i)

function isUuidOf(version: string): Test {
  return (text) => isUuid(text) && text.replaceAll('-', '')[12] === version
}

function isRange(text: string): boolean {
  const [, address = '', bits] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)
}

function isName(text: string): boolean {
  return text.length <= 253 && text.split('.').every(isLabel)
}

const formats = new Map<string, Test>([
  ['byte', (text) => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)],
  ['cidr', isRange],
  ['date', isDate],
  ['date-time', isDateTime],
  ['datetime', isDateTime],
  ['duration', short(/^[+-]?(0|(\d+(\.\d*)? ?[a-zµ]+ ?)+)$/)],
  ['email', short(/^[^@]+@[^@\s]+$/)],
  ['hostname', (text) => isName(text.toLowerCase().replace(/\P{ASCII}/gu, 'x'))],
  ['ipv4', (text) => isIP(text) === 4],
  ['ipv6', (text) => isIP(text) === 6],
  ['k8s-long-name', isName],
  ['k8s-short-name', isLabel],
  ['mac', short(/^([0-9a-f]{2}([:-][0-9a-f]{2}){5,19}|[0-9a-f]{4}(\.[0-9a-f]{4}){2,9})$/i)],
  ['uri', (text) => text.startsWith('/') || URL.canParse(text)],
  ['uuid', isUuid],
  ['uuid3', isUuidOf('3')],
  ['uuid4', isUuidOf('4')],
  ['uuid5', isUuidOf('5')],
])

export function hasFormat(text: string, format = ''): boolean {
  return formats.get(format)?.(text) ?? true
}
