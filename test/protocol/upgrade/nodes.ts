/** Makes the nodes and the record of an upgrade from 1.0.0 to 2.0.0, whose canary is `b`. */
import type { MemberState } from '../../../protocol/base/member-state.ts'
import { noResources } from '../../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import type { UpgradeBody } from '../../../protocol/records/upgrade.ts'

export const upgrade: UpgradeBody = {
  ...{ id: 'now', version: '2.0.0', files: {}, from: ['1.0.0'], canary: 'b', isCanaryOnly: false },
  ...{ parallel: 1, watchMs: 60_000, startMs: 20_000, begunAt: 0, isCancelled: false },
}

/**
 * Reads a name and words that change the usual node: a member's state, the state of an attempt, a version, `earlier`
 * for an attempt at another upgrade, and `manual` for an agent that cannot replace itself.
 */
export function nodeOf(description: string) {
  const [id = '', ...words] = description.split(' ')
  const word = (pattern: RegExp) => words.find((each) => pattern.test(each))
  const state = word(/^(fetching|trying|well|failed|unheard-of)$/)
  const attempt = state && { id: word(/^earlier$/) ?? upgrade.id, state }
  const installation = { arch: 'x64', versions: ['1.0.0'], ...(attempt && { attempt }) }
  const body: NodeBody = {
    ...{ name: id, addresses: [], labels: {}, capacity: noResources, runtimes: ['process'] },
    ...{
      host: id,
      awayUntil: null,
      version: word(/^\d/) ?? (state === 'well' ? '2.0.0' : '1.0.0'),
    },
    ...(!words.includes('manual') && { installation }),
  }
  return {
    id,
    state: (word(/^(down|left|suspect)$/) ?? 'alive') as MemberState,
    body,
    instances: 0,
  }
}

export const nodesOf = (descriptions: string) => descriptions.split(', ').map(nodeOf)
