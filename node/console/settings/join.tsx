/** Makes the line that adds machines, and lists the tokens of such lines that still work. */
import { useState } from 'preact/hooks'
import { isOnlyLocal, joinLine } from '../../features/join/line.ts'
import type { ListedJoinToken, NewJoinToken } from '../../features/join/routes.ts'
import { list } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'

const path = '/v1/join-tokens'
const tokens = live(() => list<ListedJoinToken>(path))

export function AddMachines() {
  const [uses, setUses] = useState('')
  const [ttl, setTtl] = useState('')
  const [made, setMade] = useState<NewJoinToken>()
  const make = async () => {
    const body = { uses: Number(uses || 1), ttl: ttl.trim() || '1h' }
    setMade(await tokens.write<NewJoinToken>('POST', path, body))
  }
  return (
    <Section title="Add nodes" note="Anyone with the command can join, so keep it secret.">
      <Tokens />
      <form class="setting-form" onSubmit={(event) => event.preventDefault()}>
        <TextField label="Max uses" example="1" value={uses} onChange={setUses} />
        <TextField label="Valid for" example="1h" value={ttl} onChange={setTtl} />
        <span>
          <Action run={make}>Create a join command</Action>
        </span>
      </form>
      {made && <pre class="cmd join-line">{joinLine(made)}</pre>}
      {made && isOnlyLocal(made) && (
        <p>Other machines can use it only if this agent has --listen 0.0.0.0:4601.</p>
      )}
    </Section>
  )
}

function Tokens() {
  const valid = (useLive(tokens) ?? []).filter(({ state }) => state === 'valid')
  const revoke = (id: string) => tokens.write('DELETE', `${path}/${id}`)
  if (valid.length === 0) return null
  return (
    <Rows>
      {valid.map(({ id, uses, admitted, expiresAt }) => (
        <tr key={id}>
          <td class="mono">{id}</td>
          <td class="wide">
            Uses left: {uses - admitted.length}, expires {new Date(expiresAt).toLocaleString()}.
          </td>
          <td class="r">
            <Action look="btn small" label={`Revoke ${id}`} run={() => revoke(id)}>
              Revoke
            </Action>
          </td>
        </tr>
      ))}
    </Rows>
  )
}
