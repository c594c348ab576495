/** Lists, makes and revokes access tokens. */

import { useState } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import type { ListedToken, NewToken, ShownCaller } from '../../features/access/tokens.ts'
import { accessRoles } from '../data/caller.ts'
import { list } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Select } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'

const tokens = live(() => list<ListedToken>('/v1/tokens'))

export function foldersText({ folders }: Pick<ShownCaller, 'folders'>): string {
  return folders?.map((folder) => `${folder}/`).join(', ') ?? 'all folders'
}

export function Tokens() {
  const valid = (useLive(tokens) ?? []).filter(({ state }) => state === 'valid')
  const sorted = valid.toSorted((a, b) => a.name.localeCompare(b.name))
  const revoke = (id: string) => tokens.write('DELETE', pathOf('tokens', id))
  return (
    <Section title="Tokens" note={valid.length === 0 ? 'No active tokens.' : undefined}>
      <Rows>
        {sorted.map((each) => (
          <tr key={each.id}>
            <td>{each.name}</td>
            <td class="wraps">
              Role {each.role} in {foldersText(each)}
              {each.hostAccess && ', with host access'}, expires{' '}
              {new Date(each.expiresAt).toLocaleString()}. <span class="mono quiet">{each.id}</span>
            </td>
            <td class="r">
              <Action
                look="btn small"
                label={`Revoke ${each.name}`}
                warning="Revoke permanently?"
                run={() => revoke(each.id)}
              >
                Revoke
              </Action>
            </td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}

export function NewTokenForm({ own }: { own: ShownCaller }) {
  const [name, setName] = useState('')
  const [role, setRole] = useState('read')
  const [folders, setFolders] = useState(own.folders?.join(', ') ?? '')
  const [ttl, setTtl] = useState('')
  const [made, setMade] = useState<NewToken>()
  const make = async () => {
    const named = folders.match(/[^\s,]+/g)?.map((folder) => folder.replace(/\/$/, ''))
    const body = {
      role,
      name: name.trim() || undefined,
      folders: named,
      ttl: ttl.trim() || undefined,
    }
    setMade(await tokens.write<NewToken>('POST', '/v1/tokens', body))
  }
  // A token makes no admins.
  const roles = accessRoles.filter((each) => each !== 'admin' || own.id === undefined)
  return (
    <Section title="Create token" note="For host access, use starling token --host-access.">
      <form class="setting-form" onSubmit={(event) => event.preventDefault()}>
        <TextField label="Name" example="alice" value={name} onChange={setName} />
        <label for="token-role">
          Role
          <Select
            value={role}
            options={roles.map((each) => [each, each])}
            onChange={setRole}
            id="token-role"
          />
        </label>
        <TextField label="Folders" example="all" value={folders} onChange={setFolders} />
        <TextField label="Valid for" example="720h" value={ttl} onChange={setTtl} />
        <span>
          <Action run={make}>Create token</Action>
        </span>
      </form>
      {made && <pre class="cmd join-line">{made.token}</pre>}
      {made && <p>Copy the token of {made.name} now. It is not shown again.</p>}
    </Section>
  )
}
