/** The versions of a job, the newest first: what each has changed, how it went, and the way back to it. */

import { useMemo, useState } from 'preact/hooks'
import type { Deployment } from '../../api/deployments.ts'
import type { Job } from '../../api/jobs.ts'
import type { Change } from '../../api/past-jobs.ts'
import { differences } from '../../base/differences.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import { dateTime } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import type { Facts } from './facts.ts'

const changesMax = 12

const words: { readonly [state in Deployment['state']]: string } = {
  running: 'deploying',
  paused: 'paused',
  'awaiting-promotion': 'awaiting promotion',
  successful: 'successful',
  failed: 'failed',
  reverted: 'rolled back',
  replaced: 'superseded',
  lost: 'overwritten by a concurrent change',
}

interface VersionsProps {
  readonly facts: Facts
  readonly refresh: () => void
}

export function Versions({ facts, refresh }: VersionsProps) {
  const { job, deployments } = facts
  const history = useMemo(
    () => live(() => ask<{ items: Change[] }>(pathOf('jobs', job.id, 'history'))),
    [job.id, job.version],
  )
  const [opened, setOpened] = useState<string | undefined>(undefined)
  const items = useLive(history)?.items ?? []
  const specs = items.filter(({ field, deleted }) => field === 'spec' && !deleted)
  const lastStop = items.find(({ field, deleted }) => field === 'spec' && deleted)?.at ?? 0
  if (specs.length === 0) return null
  const shown = opened ?? specs[0]!.version
  const outcomes = new Map(deployments.map(({ version, state }) => [version, state]))
  const runs = job.deployment?.runs ?? job.version
  const isUnderWay = ['running', 'paused', 'awaiting-promotion'].includes(
    job.deployment?.state ?? '',
  )
  const wordOf = ({ version, at, outcome }: Change): string => {
    if (version === job.version && job.quarantine !== undefined) return 'quarantined'
    if (version === runs && !isUnderWay) return wordOfPresent(job)
    const went = outcomes.get(version)
    if (went) return words[went]
    return at < lastStop ? 'before the last stop' : outcome
  }
  return (
    <Section title="Versions" note={counted(specs.length, 'version')}>
      <ul class="versions">
        {specs.map((item, i) => {
          const { version, at, node } = item
          const isOpen = version === shown
          return (
            <li key={version}>
              <Button class="plain" aria-expanded={isOpen} onClick={() => setOpened(version)}>
                <b>{versionNumber(version)}</b>
                <span class="quiet small">
                  {wordOf(item)}, {dateTime(at)} via {node}
                </span>
              </Button>
              {isOpen && <Changes from={specs[i + 1]} to={item} />}
              {isOpen && version !== runs && (
                <GoBack job={job} version={version} refresh={refresh} />
              )}
            </li>
          )
        })}
      </ul>
    </Section>
  )
}

/** A batch that has ended, a schedule that waits and a job that is scaled to zero have a version, too. */
function wordOfPresent({ running }: Job): string {
  return running > 0 ? 'running' : 'current'
}

interface GoBackProps {
  readonly job: Job
  readonly version: string
  readonly refresh: () => void
}

function GoBack({ job, version, refresh }: GoBackProps) {
  const goBack = async () => {
    await ask(pathOf('jobs', job.id, 'rollback'), { method: 'POST', body: { version } })
    refresh()
  }
  return <Action run={goBack}>Roll back to version {versionNumber(version)}</Action>
}

function Changes({ from, to }: { from: Change | undefined; to: Change }) {
  if (from === undefined) return <p class="quiet small">Oldest stored version.</p>
  const all = differences(from.value, to.value, '')
  if (all.length === 0) return <p class="quiet small">No changes.</p>
  return (
    <dl class="field-changes">
      {all.slice(0, changesMax).map((change) => (
        <div key={change.path}>
          <dt>{harmless(change.path, 120)}</dt>
          <dd>
            {'from' in change && <del>{inShort(change.from)}</del>}{' '}
            {'to' in change ? <ins>{inShort(change.to)}</ins> : <span class="quiet">removed</span>}
          </dd>
        </div>
      ))}
      {all.length > changesMax && (
        <p class="quiet small">and {counted(all.length - changesMax, 'more field')}</p>
      )}
    </dl>
  )
}

function inShort(value: unknown): string {
  return harmless(typeof value === 'string' ? value : JSON.stringify(value), 300)
}
