/** What restricts connections: the isolated folders, and the network policies. */
import { useState } from 'preact/hooks'
import { describeMatch, describeRules } from '../../client/network-words.ts'
import { pathOf } from '../../client/requests.ts'
import type { NetworkPolicies } from '../../features/network-policy/routes.ts'
import { may } from '../data/caller.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'
import './policies.css'

const restrictions = live(() => ask<NetworkPolicies>('/v1/network-policies'), { everyMs: 5000 })
const needs = 'admin everywhere'

/** Without `allow` it ends the isolation. */
async function isolate(folder: string, allow?: readonly string[]): Promise<void> {
  const path = pathOf('isolation', folder)
  await ask(path, allow ? { method: 'PUT', body: { allow } } : { method: 'DELETE' })
  restrictions.refresh()
}

export function Policies() {
  const known = useLive(restrictions)
  if (known === undefined) return null
  const { enforced, isolated, policies } = known
  if (!enforced && isolated.length + policies.length === 0) return null
  return (
    <Section title="Network policy">
      {!enforced && <p>The mesh is off, so the jobs under these policies cannot run.</p>}
      {isolated.length + policies.length === 0 ? (
        <p class="quiet">No isolated folders or network policies.</p>
      ) : (
        <Rows>
          {isolated.map((each) => (
            <IsolatedRow key={each.folder} {...each} />
          ))}
          {policies.map((each) => (
            <PolicyRow key={`${each.folder}/${each.name}`} {...each} />
          ))}
        </Rows>
      )}
      {enforced && may(needs) && <IsolationForm />}
    </Section>
  )
}

function IsolatedRow({ folder, allow }: NetworkPolicies['isolated'][number]) {
  const callers = [folder, ...allow].map((each) => `${each}/`).join(', ')
  return (
    <tr>
      <td class="wraps">
        <b>{folder}/</b> is isolated.{' '}
        <span class="quiet">Only jobs within {callers} reach its unpublished ports.</span>
      </td>
      <td class="r">
        <Action
          look="btn small"
          label={`End the isolation of ${folder}`}
          needs={needs}
          warning="Open this folder to all jobs?"
          run={() => isolate(folder)}
        >
          End isolation
        </Action>
      </td>
    </tr>
  )
}

function PolicyRow({ folder, name, rules }: NetworkPolicies['policies'][number]) {
  const match = describeMatch(rules.match)
  return (
    <tr>
      <td class="wraps" colSpan={2}>
        <b>{folder === '' ? name : `${folder}/${name}`}</b> applies to{' '}
        {match === '' ? 'all jobs of its folder' : `jobs with ${match}`}.{' '}
        <span class="quiet">
          Ingress: {describeRules(rules.ingress)}. Egress: {describeRules(rules.egress)}.
        </span>
      </td>
    </tr>
  )
}

function IsolationForm() {
  const [folder, setFolder] = useState('')
  const [allow, setAllow] = useState('')
  const nameIn = (text: string): string => text.trim().replace(/\/$/, '')
  const run = async () => {
    if (nameIn(folder) === '') throw new Error('Enter a folder.')
    await isolate(nameIn(folder), allow.split(',').map(nameIn).filter(Boolean))
  }
  return (
    <form class="note isolation" onSubmit={(event) => event.preventDefault()}>
      <TextField label="Folder" example="shop" value={folder} onChange={setFolder} />
      <TextField label="Also allow" example="monitoring, ops" value={allow} onChange={setAllow} />
      <span>
        <Action needs={needs} warning="Block access from other folders?" run={run}>
          Isolate folder
        </Action>
      </span>
    </form>
  )
}
