/** Turns the texts of settings into values. A wrong text is an AgentError that says where it was given. */

import { hostname } from 'node:os'
import { type Config, defaultConfig } from '../../protocol/base/config.ts'
import { type AmountUnit, normalizeDuration, parseAmount } from '../../protocol/base/quantity.ts'
import { check, isPlainObject } from '../../protocol/base/schema.ts'
import { duration } from '../../protocol/records/job/duration.ts'
import { invalidSetting as invalid } from '../base/errors.ts'
import type { Given } from '../base/given.ts'
import { dialable, type HostPort, parseHostPort, toDial } from '../cluster/network/wire/address.ts'
import {
  authorityOf,
  checkIngress,
  type IngressSettingName,
  type IngressSettings,
  ingressSettings,
  type OwnPorts,
} from '../features/ingress/settings.ts'
import { searchOf } from '../features/join/find.ts'
import { type JoinToken, parseJoinToken } from '../features/join/token.ts'

/** The port on which agents listen for each other. */
export const defaultPort = 4601

export function address(given: Given | undefined, fallback: HostPort): HostPort {
  if (given === undefined) return fallback
  const parsed = parseHostPort(given.text)
  if (parsed === undefined) throw invalid(`${given.from}: HOST:PORT is expected, not ${given.text}`)
  return parsed
}

export function joinAddresses(given: Given | undefined): string[] {
  const addresses = listOf(given)
  const isWrong = (each: string) =>
    dialable([toDial(each)]).length === 0 || parseHostPort(each)?.port === 0
  const wrong = addresses.filter((each) => searchOf(each) === undefined).find(isWrong)
  if (wrong === undefined) return addresses
  const example = /^[^:/\s]+$/.test(wrong)
    ? `; an agent's port is ${defaultPort} by default`
    : '; agents are also found by aws:KEY=VALUE, gce:TAG, digitalocean:TAG and lan'
  throw invalid(`${given!.from}: HOST:PORT is expected, not ${wrong}${example}`)
}

/** The error does not repeat the text, because most of it may be a secret. */
export function joinToken(given: Given | undefined): JoinToken | undefined {
  const token = given && parseJoinToken(given.text)
  if (given === undefined || token !== undefined) return token
  throw invalid(
    `${given.from}: this is not a join token; copy everything that \`starling join-command\` prints`,
  )
}

export function nodeName(given: Given | undefined): string {
  if (given === undefined) return hostname()
  if (/^[A-Za-z0-9]([A-Za-z0-9._-]{0,62})$/.test(given.text)) return given.text
  throw invalid(
    `${given.from}: letters, digits, dots, dashes and underscores, at most 63, are expected`,
  )
}

export function oneOf<T extends string>(
  given: Given | undefined,
  choices: readonly T[],
  fallback: T,
): T {
  if (given === undefined) return fallback
  const choice = choices.find((each) => each === given.text)
  if (choice !== undefined) return choice
  throw invalid(`${given.from}: one of ${choices.join(', ')} is expected, not ${given.text}`)
}

export function amount(given: Given | undefined, max: number): number | undefined {
  if (given === undefined) return undefined
  const value = Number(given.text)
  if (/^[0-9]+$/.test(given.text) && value <= max) return value
  throw invalid(`${given.from}: a whole number from 0 to ${max} is expected, not ${given.text}`)
}

export function quantity(
  given: Given | undefined,
  unit: AmountUnit,
  max: number,
): number | undefined {
  if (given === undefined) return undefined
  const value = parseAmount(unit, given.text)
  if (typeof value !== 'number') throw invalid(`${given.from}: ${given.text} ${value.problem}`)
  if (value > max) throw invalid(`${given.from}: ${given.text} must be at most ${max} ${unit}`)
  return value
}

export function time(given: Given | undefined): string | undefined {
  if (given === undefined) return undefined
  const text = normalizeDuration(given.text)
  if (check(duration, text).ok) return text
  throw invalid(`${given.from}: a duration such as 30m or 72h is expected, not ${given.text}`)
}

export function labels(given: Given | undefined): { [key: string]: string } {
  const found: { [key: string]: string } = {}
  for (const each of given?.pairs ?? listOf(given)) {
    const [, key, value] = /^([A-Za-z0-9][A-Za-z0-9._/-]{0,127})=(.{0,256})$/.exec(each) ?? []
    if (key === undefined) throw invalid(`${given!.from}: key=value is expected, not ${each}`)
    found[key] = value ?? ''
  }
  return found
}

export function portRange(given: Given | undefined): [number, number] | undefined {
  if (given === undefined) return undefined
  const [, first, last] = (/^([0-9]{1,5})-([0-9]{1,5})$/.exec(given.text) ?? []).map(Number)
  if (first !== undefined && last !== undefined && first > 0 && first <= last && last < 65_536)
    return [first, last]
  throw invalid(`${given.from}: FIRST-LAST is expected, as in 20000-29999, not ${given.text}`)
}

/** Returns undefined if the agent is to have no ingress. */
export function readIngress(
  given: (name: IngressSettingName) => Given | undefined,
  own: OwnPorts,
): IngressSettings | undefined {
  const names = Object.keys(ingressSettings) as IngressSettingName[]
  const at = (name: IngressSettingName) =>
    given(name) && address(given(name), { host: '', port: 0 })
  return checkIngress(
    {
      http: at('ingress'),
      https: at('ingress-tls'),
      ports: portRange(given('ingress-ports')),
      certificate: given('ingress-certificate')?.text,
      acme: authorityOf(given('ingress-acme')?.text),
      proxy: oneOf(given('ingress-proxy'), ['built-in', 'haproxy'], 'built-in'),
      trustedProxies: given('ingress-trusted-proxies')
        ?.text.split(',')
        .map((range) => range.trim()),
      processes: amount(given('ingress-processes'), 256),
      logs: oneOf(given('ingress-log'), ['on', 'off'], 'on') === 'on',
      texts: Object.fromEntries(names.map((name) => [name, given(name)?.text])),
    },
    own,
  )
}

export function protocolConfig(given: unknown): Config {
  if (given === undefined || given === null) return defaultConfig
  for (const [key, value] of Object.entries(given)) {
    if (!Object.hasOwn(defaultConfig, key)) throw invalid(`protocol: unknown setting ${key}`)
    if (!Number.isSafeInteger(value) || value < 0)
      throw invalid(`protocol.${key}: a whole number is expected`)
  }
  return { ...defaultConfig, ...given }
}

function listOf(given: Given | undefined): string[] {
  const items = (given?.text ?? '').split(',').map((each) => each.trim())
  return items.filter((each) => each !== '')
}

/** Takes a value of the settings file. */
export function givenIn(value: unknown, from: string): Given {
  const text = textOf(value)
  const pairs = entriesOf(value)?.map(([key, each]) => `${key}=${textOf(each ?? '')}`.trim())
  return pairs === undefined ? { text, from } : { text, from, pairs }
}

/** As in a job, a map may also be written as a list of `{ name, value }`. */
function entriesOf(value: unknown): [unknown, unknown][] | undefined {
  if (isPlainObject(value)) return Object.entries(value)
  const isPair = (item: unknown): boolean =>
    isPlainObject(item) && Object.keys(item).sort().join() === 'name,value'
  if (!Array.isArray(value) || !value.every(isPair)) return undefined
  return value.map((item) => [item.name, item.value])
}

/** Turns lists and maps of the settings file into the text that a flag would have. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(',')
  if (typeof value !== 'object' || value === null) return String(value)
  return Object.entries(value)
    .map(([key, each]) => `${key}=${textOf(each)}`)
    .join(',')
}
