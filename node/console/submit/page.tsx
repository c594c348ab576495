/** Submits a job, or changes one: an editor, and beside it what would happen. */

import { useEffect, useState } from 'preact/hooks'
import type { BriefJob, Job } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { address, linkTo } from '../data/address.ts'
import { ask, list, send } from '../data/client.ts'
import { forgetDraft } from '../data/drafts.ts'
import { Opening } from '../parts/section.tsx'
import type { FieldSchema } from './editor/fields.ts'
import { exampleNamed } from './examples.ts'
import './submit.css'
import { type Beginning, Workshop } from './workshop.tsx'

async function readNew(example: string): Promise<Omit<Beginning, 'schema'>> {
  const file = exampleNamed(example, await list<BriefJob>('/v1/jobs?brief=true'))
  return { original: file.trimEnd(), proposed: undefined, failed: undefined }
}

/** `asked` is what the address of the page asks for: advice that is taken, or an earlier version. */
async function readPresent(id: string, asked: string): Promise<Omit<Beginning, 'schema'>> {
  const { version, deployment } = await ask<Job>(pathOf('jobs', id))
  const path = pathOf('jobs', id, 'file')
  const original = await (await send(path)).text()
  const proposed = asked === '' ? undefined : await (await send(`${path}?${asked}`)).text()
  const hasFailed = deployment?.state === 'failed' || deployment?.state === 'reverted'
  const failed = hasFailed ? { version, runs: deployment.runs } : undefined
  return { original: original.trimEnd(), proposed: proposed?.trimEnd(), failed }
}

export function SubmitPage({ id }: { id: string }) {
  const { query } = address.value
  const example = query.get('example') ?? ''
  const asked = id === '' ? '' : query.toString()
  const [begun, setBegun] = useState<Beginning>()
  const [refusal, setRefusal] = useState('')
  const [times, setTimes] = useState(0)
  useEffect(() => {
    const read = async () => {
      const schema = await ask<FieldSchema>('/v1/job-schema.json')
      const file = await (id === '' ? readNew(example) : readPresent(id, asked))
      setBegun({ ...file, schema })
    }
    setBegun(undefined)
    read().catch((error: Error) => setRefusal(error.message))
  }, [id, example, asked, times])
  if (refusal !== '')
    return (
      <Opening
        more={refusal}
        actions={
          <a class="btn" href={linkTo('jobs')}>
            All jobs
          </a>
        }
      >
        {id === '' ? 'The editor cannot be opened.' : `${id} cannot be edited.`}
      </Opening>
    )
  if (begun === undefined) return <Opening>Loading…</Opening>
  const name = id === '' ? `?${example}` : asked === '' ? id : `${id}?${asked}`
  const startOver = () => {
    forgetDraft(name)
    setTimes(times + 1)
  }
  return (
    <Workshop
      key={`${times}${begun.original}`}
      id={id}
      name={name}
      startOver={startOver}
      {...begun}
    />
  )
}
