/** What is installed: whether it is up, how it is used, and a way to change it or to take it away. */

import { useEffect, useState } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import type { ListedPackage, PackagePlan } from '../../features/packages/routes.ts'
import { goTo, linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { jobs } from '../data/cluster.ts'
import { conditionOf } from '../jobs/condition.ts'
import { Action } from '../parts/action.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateCell, StateShape } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'
import { type Installed, sentenceOn, stateOf } from './installations.ts'
import { UpgradeForm } from './one-package.tsx'

interface InstalledPageProps {
  readonly installed: Installed
  /** Undefined if it does not come with Starling. */
  readonly found: ListedPackage | undefined
}

export function InstalledPage({ installed, found }: InstalledPageProps) {
  const { name, package: of, version, dependents } = installed
  const needed = dependents.length === 0 ? '' : ` Needed by ${dependents.join(', ')}.`
  const state = stateOf(installed)
  const uninstall = async () => {
    for (const { id } of installed.jobs) await ask(pathOf('jobs', id), { method: 'DELETE' })
    jobs.refresh()
    goTo(linkTo('packages'))
  }
  return (
    <>
      <Opening
        title={name}
        more={`Package ${of} ${version}`}
        actions={
          <Action run={uninstall} warning={`Stop ${name}?${needed} Volumes are kept`}>
            Uninstall
          </Action>
        }
      >
        <StateShape state={state} /> {sentenceOn(installed)}
      </Opening>
      <div class="stack">
        {state === 'healthy' && found && <Ready installed={installed} />}
        <Section title="Jobs">
          <Rows>
            {installed.jobs.map((job) => (
              <tr key={job.id}>
                <StateCell state={conditionOf(job).state} />
                <td>
                  <a href={linkTo('jobs', job.id)}>{job.id}</a>
                </td>
                <td class="cut quiet">{job.alert ?? conditionOf(job).text}</td>
              </tr>
            ))}
          </Rows>
        </Section>
        {found && (
          <UpgradeForm
            key={JSON.stringify([version, installed.options])}
            {...{ found, installed }}
          />
        )}
      </div>
    </>
  )
}

/** What the package tells people once it is up. */
function Ready({ installed: { name, package: of } }: { installed: Installed }) {
  const [text, setText] = useState('')
  useEffect(() => {
    const body = { name, upgrade: true }
    const read = ask<PackagePlan>(pathOf('packages', of, 'plan'), { method: 'POST', body })
    read.then(
      ({ ready = '' }) => setText(ready),
      () => setText(''),
    )
  }, [name, of])
  return text === '' ? null : (
    <Section title="Notes">
      <p class="ready">{text}</p>
    </Section>
  )
}
