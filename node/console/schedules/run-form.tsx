/** Starts a run of a job that takes parameters, and perhaps a file. */

import { useEffect, useState } from 'preact/hooks'
import type { Job } from '../../api/jobs.ts'
import type { Written } from '../../api/shapes.ts'
import { pathOf } from '../../client/requests.ts'
import { goTo, linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { Opening } from '../parts/section.tsx'

type Values = { readonly [name: string]: string }

export function RunForm({ id }: { id: string }) {
  const [job, setJob] = useState<Job>()
  const [refusal, setRefusal] = useState('')
  useEffect(() => {
    ask<Job>(pathOf('jobs', id)).then(setJob, (error: Error) => setRefusal(error.message))
  }, [id])
  if (refusal !== '') return <Opening more={refusal}>{id} cannot be run.</Opening>
  if (job === undefined) return <Opening>Loading…</Opening>
  return <Form job={job} />
}

function Form({ job: { id, spec } }: { job: Job }) {
  const [values, setValues] = useState<Values>({})
  const [payload, setPayload] = useState('')
  const { required = [], optional = [], payload: rule = 'optional' } = spec.parameters ?? {}
  const missing = [
    ...required.filter((name) => !values[name]),
    ...(rule === 'required' && payload === '' ? ['a payload'] : []),
  ]
  const run = async () => {
    const parameters = Object.fromEntries(Object.entries(values).filter(([, value]) => value))
    const body = { parameters, ...(payload !== '' && { payload: inBase64(payload) }) }
    const path = pathOf('jobs', id, 'dispatch')
    const started = await ask<Written>(path, { method: 'POST', body })
    goTo(linkTo('jobs', started.id))
  }
  return (
    <>
      <Opening more="Each run is a separate job with its own logs.">New run</Opening>
      <form class="run-form" onSubmit={(event) => event.preventDefault()}>
        {[...required, ...optional].map((name) => (
          <label key={name}>
            <span>
              {name} {optional.includes(name) && <small class="quiet">optional</small>}
            </span>
            <input
              autocomplete="off"
              value={values[name] ?? ''}
              onInput={({ currentTarget }) => setValues({ ...values, [name]: currentTarget.value })}
            />
          </label>
        ))}
        {rule !== 'forbidden' && spec.parameters !== undefined && (
          <label>
            <span>Payload {rule === 'optional' && <small class="quiet">optional</small>}</span>
            <textarea
              rows={6}
              spellcheck={false}
              placeholder="Contents of the file $STARLING_PAYLOAD"
              value={payload}
              onInput={({ currentTarget }) => setPayload(currentTarget.value)}
            />
          </label>
        )}
        <span class="buttons">
          {missing.length === 0 ? (
            <Action look="btn main" run={run}>
              Run
            </Action>
          ) : (
            <>
              <Button class="btn main" disabled>
                Run
              </Button>
              <small class="quiet">needs {missing.join(' and ')}</small>
            </>
          )}
        </span>
      </form>
    </>
  )
}

function inBase64(text: string): string {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)))
}
