/** The variables: texts that jobs name and everybody may read. A new value replaces the old one. */

import { useState } from 'preact/hooks'
import { shownValue, withoutParts } from '../../client/object-parts.ts'
import { counted } from '../../client/units.ts'
import type { Variable } from '../../features/variables/routes.ts'
import { may } from '../data/caller.ts'
import { list } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'
import { TextField } from '../parts/text-field.tsx'

const variables = live(() => list<Variable>('/v1/variables').then(withoutParts), {
  on: ['variable-changed', 'job-changed'],
})

const change = (changes: { readonly [name: string]: string | null }) =>
  variables.write('POST', '/v1/variables', changes)

export function Variables() {
  const known = useLive(variables) ?? []
  return (
    <Section title="Variables">
      {known.length > 0 && (
        <Rows>
          {known.map(({ name, value, jobs }) => (
            <tr key={name}>
              <td>
                <b>{name}</b>{' '}
                <small class="quiet">
                  {jobs.length === 0 ? 'unused' : counted(jobs.length, 'job')}
                </small>
              </td>
              <td class="wraps">{shownValue({ name, value })}</td>
              <td class="r">
                <Action
                  look="btn small"
                  label={`Delete ${name}`}
                  run={() => change({ [name]: null })}
                >
                  Delete
                </Action>
              </td>
            </tr>
          ))}
        </Rows>
      )}
      {may('submit') && <VariableForm />}
    </Section>
  )
}

function VariableForm() {
  const [name, setName] = useState('')
  const [value, setValue] = useState('')
  const wanted = name.trim()
  return (
    <form class="set-secret" onSubmit={(event) => event.preventDefault()}>
      <TextField label="Variable" example="shop/limit" value={name} onChange={setName} />
      <label>
        Value
        <input value={value} onInput={({ currentTarget }) => setValue(currentTarget.value)} />
      </label>
      <span class="buttons">
        <Action disabled={wanted === ''} run={() => change({ [wanted]: value })}>
          Set
        </Action>
      </span>
      <pre class="cmd">{`env:\n  LIMIT: '{starling.var.${wanted || 'shop/limit'}}'`}</pre>
    </form>
  )
}
