/** Shows how far an upgrade of the agents is, and begins or cancels one. */
import { useState } from 'preact/hooks'
import type { UpgradeStatus } from '../../features/upgrade/status.ts'
import { linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'

const path = '/v1/upgrade'
const status = live(() => ask<UpgradeStatus>(path), { everyMs: 2000 })

/** The summary counts all nodes, and so many of those that are not done get a row. */
const rowsMax = 50

export function Upgrade() {
  const { upgrade, nodes = [] } = useLive(status) ?? {}
  const open = nodes.filter(({ step }) => step !== undefined && step !== 'done')
  const cancel = () => status.write('DELETE', path)
  return (
    <Section title="Upgrade" note="Tasks keep running, and an unhealthy node is rolled back.">
      {upgrade && <p role="status">{upgrade.summary}</p>}
      {open.length > 0 && (
        <Rows>
          {open.slice(0, rowsMax).map(({ id, name, version, step, reason }) => (
            <tr key={id}>
              <td>
                <a href={linkTo('nodes', name)}>{name}</a>
              </td>
              <td class="mono">{version}</td>
              <td class={step === 'failed' ? 'failing' : ''}>{step}</td>
              <td class="wide quiet">{reason}</td>
            </tr>
          ))}
        </Rows>
      )}
      {upgrade?.state === 'running' ? <Action run={cancel}>Cancel</Action> : <UpgradeForm />}
    </Section>
  )
}

function UpgradeForm() {
  const [version, setVersion] = useState('')
  const [from, setFrom] = useState('')
  const begin = async () => {
    const body = { version: version.trim(), ...(from.trim() !== '' && { from: from.trim() }) }
    const { upgrade } = await ask<UpgradeStatus>(path, { method: 'POST', body })
    if (upgrade === null) throw new Error(`All reachable nodes already run ${body.version}.`)
    status.refresh()
  }
  return (
    <form class="setting-form" onSubmit={(event) => event.preventDefault()}>
      <TextField label="Version" example="0.3.0" value={version} onChange={setVersion} />
      <TextField label="Release URL" example="optional" value={from} onChange={setFrom} />
      <span>
        <Action run={begin} warning="Upgrade all nodes?">
          Upgrade
        </Action>
      </span>
    </form>
  )
}
