/** This command begins an upgrade, or cancels it by writing it again. */
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { kinds } from '../records/kinds.ts'
import { theUpgrade, upgradeSchema } from '../records/upgrade.ts'
import { type CommandOf, type Outcome, type Rules, refusal } from './command.ts'

const key = kinds.upgrade.key(theUpgrade)

export const upgradeRules: Rules<'set-upgrade'> = {
  'set-upgrade': { decide: set, keysOf: () => [key] },
}

function set({ upgrade }: CommandOf<'set-upgrade'>): Outcome {
  const body = check(upgradeSchema, upgrade)
  if (!body.ok)
    return { problem: { ...refusal('invalid', 'the upgrade is not valid'), issues: body.issues } }
  const accepted = { created: false, id: body.value.id, version: null }
  return { writes: [{ key, body: body.value as Value }], accepted: () => accepted }
}
