/** Reads the users of basic authentication from secrets. */
import { readBundle } from '../../../protocol/records/bundle.ts'
import { userLine } from '../../../protocol/records/job/route-access.ts'
import type { Users } from './proxy/access.ts'
import type { Rule } from './table/table.ts'

type Open = (secret: string) => string | undefined

export function usersFor(rules: readonly Rule[], open: Open): Users {
  const guards = rules.flatMap((rule) => rule.guards ?? [])
  const secrets = new Set(guards.flatMap(({ basicAuth }) => basicAuth?.secret ?? []))
  return new Map([...secrets].map((secret) => [secret, usersIn(secret, open)]))
}

export function usersIn(secret: string, open: Open): string[] {
  const bundle = readBundle(secret, open)
  const text = typeof bundle === 'object' ? bundle.auth : bundle === 'no bundle' && open(secret)
  const lines = typeof text === 'string' ? text.split('\n') : []
  return lines.map((line) => line.trim()).filter((line) => userLine.test(line))
}
