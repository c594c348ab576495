/** Brings a locked data directory to the format of this release, and applies what it has inherited. */
import type { Policy } from '../../../protocol/records/policy.ts'
import type { Logger } from '../../base/logger.ts'
import { isOfPolicy, showPolicySetting } from '../../tasks/runtime/policy/settings.ts'
import { dataFormat, type FormatNote, type Inherited, writeFormat } from './data-format.ts'
import { type MigrationInit, migrateFormat1 } from './format-1.ts'

/** Must be called before the core writes, because that replaces the record by which format 1 is known. */
export async function openFormat(
  stated: FormatNote | undefined,
  init: MigrationInit,
): Promise<Inherited | undefined> {
  const before = stated?.fromFormat1
  const found = await migrateFormat1(init)
  if (found !== undefined) {
    const tasks = [...new Set([...(before?.tasks ?? []), ...found.tasks])]
    const inherited = { policy: found.policy, tasks }
    await writeFormat(init.own.data, inherited)
    return inherited
  }
  // An agent starts on a full disk, too. The next one writes the file.
  if (stated?.format !== dataFormat) await writeFormat(init.own.data, before).catch(() => undefined)
  return before
}

/** Returns the policy with the inherited one as its default. A setting that the operator gives replaces that. */
export function withInheritedPolicy(
  given: { readonly policy: Policy; readonly isApiOpen: boolean },
  inherited: Inherited | undefined,
  logger: Pick<Logger, 'warn'>,
): Policy {
  const applies = ([name]: [string, unknown]): boolean =>
    // Behind an open API, processes are plain anyway.
    !Object.hasOwn(given.policy, name) && !(name === 'processes' && given.isApiOpen)
  const policy: Policy = Object.fromEntries(Object.entries(inherited?.policy ?? {}).filter(applies))
  const names = Object.keys(policy).filter(isOfPolicy)
  if (names.length === 0) return given.policy
  const flags = names.map(
    (name) => `--${name} ${showPolicySetting(policy, name).replaceAll(', ', ',')}`,
  )
  logger.warn(
    { code: 'inherited-policy', policy },
    'this node allows what its jobs needed before the upgrade from format 1: ' +
      `${flags.join(' ')}. Set these options explicitly to override that`,
  )
  return { ...policy, ...given.policy }
}
