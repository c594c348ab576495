/** The secrets: their names, who uses them, and a way to set one. No agent ever tells a value. */

import { useState } from 'preact/hooks'
import type { DeletedSecret, Secret } from '../../api/secrets.ts'
import { withoutParts } from '../../client/object-parts.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import { fromNow } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { list } from '../data/client.ts'
import { second } from '../data/link.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { JobLinks } from '../parts/job-name.tsx'
import { Reading } from '../parts/reading.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { SecretForm } from './secret-form.tsx'
import { Variables } from './variables.tsx'
import './secrets.css'

const secrets = live(() => list<Secret>('/v1/secrets').then(withoutParts), {
  on: ['secret-changed', 'job-changed'],
})

export function SecretsPage() {
  const known = useLive(secrets)
  if (known === undefined) return <Reading what="the secrets" of={secrets} />
  return (
    <>
      <Opening more="Tasks reference secrets in “env”. Values are never shown.">
        {known.length === 0 ? 'No secrets.' : `${counted(known.length, 'secret')}.`}
      </Opening>
      <div class="stack">
        {known.length > 0 && (
          <Section title="Secrets">
            <Rows>
              {known.map((secret) => (
                <Row key={secret.name} secret={secret} />
              ))}
            </Rows>
          </Section>
        )}
        {may('submit') && (
          <Section title="Set a secret">
            <SecretForm onSet={secrets.refresh} />
          </Section>
        )}
        <Variables />
      </div>
    </>
  )
}

/** So many users are named. */
const usersMax = 3

function Row({ secret: { name, at, node, jobs, standing } }: { secret: Secret }) {
  return (
    <tr>
      <td>
        <b>{name}</b>
        <small class="narrow quiet">
          {jobs.length === 0 ? 'unused' : counted(jobs.length, 'job')}
        </small>
        {standing === 'unknown' && (
          <small class="failing"> cannot be decrypted: this node lacks the current key</small>
        )}
      </td>
      <td class="wide quiet">
        updated {fromNow(at, second.value)} via {node}
      </td>
      <td class="wide">
        <span class="quiet">{jobs.length === 0 ? 'unused' : 'used by '}</span>
        <JobLinks jobs={jobs} max={usersMax} />
      </td>
      <td class="r">
        <Delete name={name} users={jobs.length} />
      </td>
    </tr>
  )
}

/** A deleted value is gone, so the button asks once more, and says who would be hit. */
function Delete({ name, users }: { name: string; users: number }) {
  const [isAsked, setAsked] = useState(false)
  const remove = () => secrets.write<DeletedSecret>('DELETE', pathOf('secrets', name))
  if (!may('submit')) return null
  if (!isAsked)
    return (
      <Button class="btn small" aria-label={`Delete ${name}`} onClick={() => setAsked(true)}>
        Delete
      </Button>
    )
  return (
    <span class="buttons">
      <small class="waiting">
        {users === 0 ? 'This cannot be undone.' : `Used by ${counted(users, 'job')}.`}
      </small>
      <Button class="btn small" onClick={() => setAsked(false)}>
        Cancel
      </Button>
      <Action look="btn small main" label={`Delete ${name} permanently`} run={remove}>
        Delete permanently
      </Action>
    </span>
  )
}
