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
          ? 'Preemption is on: a job that finds no capacity stops instances that have a lower priority. '
          : 'Preemption is off: a priority only decides who is placed first. '}
        <Action
          look="btn small"
          needs={needs}
          warning={preemption ? undefined : 'Instances may be stopped. Turn it on?'}
          run={() => quotas.write('PUT', '/v1/preemption', { on: !preemption })}
        >
          Turn it {preemption ? 'off' : 'on'}
        </Action>
      </p>
      {items.length === 0 ? (
        <p class="quiet">No folder has a quota.</p>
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
    limit && `Its limit is ${said(limit)}.`,
    share && `Its share is ${said(share)}.`,
    weight !== undefined && `Its weight is ${weight}.`,
    maxPriority !== undefined && `Priorities count up to ${maxPriority}.`,
  ]
  return (
    <tr>
      <td class="wraps">
        <b>{folder}/</b> takes {said(Object.fromEntries(named.map((each) => [each, used[each]])))}
        {borrowing && ', and borrows'}. <span class="quiet">{rules.filter(Boolean).join(' ')}</span>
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
  ['maxPriority', 'Highest priority', '100'],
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
    if (name === '') throw new Error('Name a folder.')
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
        <Action needs={needs} warning={isOther ? 'Replace the one it has?' : undefined} run={set}>
          Set the quota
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
