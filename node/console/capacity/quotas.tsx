/** Who gets the room when it is scarce: the quotas of folders, and the switch for preemption. */

import { useState } from 'preact/hooks'
import type { Written } from '../../api/shapes.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import type { Quotas, ShownQuota } from '../../features/quotas/routes.ts'
import { amount, dimensions } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'

type Amounts = NonNullable<ShownQuota['limit']>

const quotas = live(() => ask<Quotas>('/v1/quotas'), { everyMs: 5000 })
const needs = 'admin everywhere'

export function QuotaList() {
  const known = useLive(quotas)
  const [edited, setEdited] = useState<ShownQuota>()
  if (known === undefined) return null
  const { preemption, items } = known
  return (
    <Section title="Quotas and preemption">
      <p>
        {preemption
          ? 'Preemption is on: pending jobs evict instances of lower priority. '
          : 'Preemption is off: priority only sets the scheduling order. '}
        <Action
          look="btn small"
          needs={needs}
          warning={preemption ? undefined : 'Allow evictions?'}
          run={() => quotas.write('PUT', '/v1/preemption', { on: !preemption })}
        >
          {preemption ? 'Disable' : 'Enable'}
        </Action>
      </p>
      {items.length === 0 ? (
        <p class="quiet">No quotas.</p>
      ) : (
        <Rows>
          {items.map((each) => (
            <QuotaRow key={each.folder} quota={each} onEdit={() => setEdited(each)} />
          ))}
        </Rows>
      )}
      {may(needs) && <QuotaForm key={edited?.folder} held={edited} all={items} />}
    </Section>
  )
}

function said(amounts: Amounts): string {
  const parts = dimensions.flatMap((each) => {
    const value = amounts[each]
    return value === undefined ? [] : `${amount(each, value)}${each === 'disk' ? ' of disk' : ''}`
  })
  const { instances } = amounts
  return [...parts, ...(instances === undefined ? [] : [counted(instances, 'instance')])].join(', ')
}

function QuotaRow({ quota, onEdit }: { quota: ShownQuota; onEdit: () => void }) {
  const { folder, used, limit, share, weight, maxPriority, borrowing } = quota
  const named = Object.keys({ cpu: 0, memory: 0, ...limit, ...share }) as (keyof Amounts)[]
  const rules = [
    limit && `Limit: ${said(limit)}.`,
    share && `Share: ${said(share)}.`,
    weight !== undefined && `Weight: ${weight}.`,
    maxPriority !== undefined && `Max priority: ${maxPriority}.`,
  ]
  return (
    <tr>
      <td class="wraps">
        <b>{folder}/</b> uses {said(Object.fromEntries(named.map((each) => [each, used[each]])))}
        {borrowing && ' (borrowing)'}. <span class="quiet">{rules.filter(Boolean).join(' ')}</span>
      </td>
      <td class="r">
        <Action look="btn small" label={`Edit ${folder}`} needs={needs} run={async () => onEdit()}>
          Edit
        </Action>{' '}
        <Action
          look="btn small"
          label={`Delete the quota of ${folder}`}
          needs={needs}
          warning="Delete this quota?"
          run={() => quotas.write('DELETE', pathOf('quotas', folder))}
        >
          Delete
        </Action>
      </td>
    </tr>
  )
}

const fields = [
  ['limit', 'Limit, in millicores and MiB', 'cpu=8000,memory=16384'],
  ['share', 'Share', 'gpu=8'],
  ['weight', 'Weight', '1'],
  ['maxPriority', 'Max priority', '100'],
] as const

function written(value: Amounts | number | undefined): string {
  if (typeof value !== 'object') return String(value ?? '')
  return Object.entries(value)
    .map((pair) => pair.join('='))
    .join(',')
}

/** The agent says what is wrong with it. */
function read(text: string): unknown {
  const number = (part: string) => (/^\s*\d+\s*$/.test(part) ? Number(part) : part)
  if (!text.includes('=')) return text.trim() === '' ? undefined : number(text)
  const pairs = text.split(',').map((pair) => pair.split('='))
  return Object.fromEntries(pairs.map(([name = '', value = '']) => [name.trim(), number(value)]))
}

function QuotaForm({ held, all }: { held: ShownQuota | undefined; all: readonly ShownQuota[] }) {
  const [folder, setFolder] = useState(held?.folder ?? '')
  const [texts, setTexts] = useState(fields.map(([name]) => written(held?.[name])))
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const name = folder.trim().replace(/\/$/, '')
  const isOther = name !== held?.folder && all.some((each) => each.folder === name)
  const set = async () => {
    if (name === '') throw new Error('Enter a folder.')
    const body = Object.fromEntries(fields.map(([field], i) => [field, read(texts[i]!)]))
    setWarnings((await quotas.write<Written>('PUT', pathOf('quotas', name), body)).warnings ?? [])
  }
  return (
    <form class="fields note quota" onSubmit={(event) => event.preventDefault()}>
      <TextField label="Folder" example="shop" value={folder} onChange={setFolder} />
      {fields.map(([field, label, example], i) => (
        <TextField
          key={field}
          label={label}
          example={example}
          value={texts[i]!}
          onChange={(text) => setTexts(texts.with(i, text))}
        />
      ))}
      <span>
        <Action
          needs={needs}
          warning={isOther ? 'Replace the existing quota?' : undefined}
          run={set}
        >
          Set quota
        </Action>
      </span>
      {warnings.map((warning) => (
        <small role="status" key={warning}>
          {warning}
        </small>
      ))}
    </form>
  )
}
