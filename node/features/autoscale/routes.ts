/** What the API tells of a job whose count follows its load. Only its steward knows the load, so that is asked. */
import { text as readText } from 'node:stream/consumers'
import type { JobId } from '../../../protocol/base/id.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import { describeReading, metrics } from '../../../protocol/placement/autoscale/needs.ts'
import type { Backend } from '../../api/backend.ts'
import { findJob, nodeName } from '../../api/find.ts'
import { ask, wasForwarded } from '../../api/proxy.ts'
import { anyText, measured, whole } from '../../api/shapes.ts'
import { having, many, readJson } from '../../base/json/shapes.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'

const countFields = {
  job: anyText,
  count: whole,
  /** The bounds that hold now, and whether a schedule has set them. */
  min: whole,
  max: whole,
  scheduled: boolean(),
  /** How many instances the load asks for at this moment. It is missing if the steward does not answer. */
  wanted: optional(whole),
}
/** When and why the count last changed. */
const lastFields = { at: whole, node: anyText, reason: anyText }
const readingFields = {
  metric: literal(...metrics),
  target: whole,
  /** It is the average of the instances for `cpu` and `memory`, and else that of the whole job. */
  value: optional(measured),
  trouble: optional(anyText),
  /** It says the same to a person. */
  text: anyText,
}

const autoscaleSchema = object({
  ...countFields,
  last: optional(object(lastFields)),
  readings: list(object(readingFields), metrics.length),
})

/** The steward may be of a later release, which tells more. */
export const autoscaleAnswer = having({
  ...countFields,
  last: optional(having(lastFields)),
  readings: many(having(readingFields)),
})

export type Autoscale = Infer<typeof autoscaleSchema>

/** Somebody waits, and can do without the load. */
const stewardMs = 2000

export function autoscaleRoute(backend: Backend): Route {
  return route({
    method: 'GET',
    path: '/v1/jobs/:id/autoscale',
    need: { role: 'read', subject: 'name' },
    summary: 'Get the load and bounds of an autoscaled job, and the reason for its last change',
    answers: {
      200: { shape: { name: 'Autoscale', schema: autoscaleSchema } },
      ...problemAnswers(404),
    },
    async handle({ params, request }) {
      const { id } = findJob(backend.view(), params.id!)
      const found = wasForwarded(request)
        ? knownHere(backend, id)
        : await readAutoscale(backend, id)
      if (found !== undefined) return found
      const remedy = `\`starling autoscale ${id} --min 1 --max 10 --cpu 70\` enables it`
      throw new RequestProblem('not-found', `${id} is not autoscaled: ${remedy}`)
    },
  })
}

/** Resolves with undefined for a job without `autoscale`. It never rejects. */
export async function readAutoscale(backend: Backend, id: JobId): Promise<Autoscale | undefined> {
  const own = knownHere(backend, id)
  const steward = backend.view().stewardOf(id)
  if (own === undefined || steward === undefined || steward === backend.self) return own
  try {
    const path = `/v1/jobs/${encodeURIComponent(id)}/autoscale`
    const answer = await ask(backend, steward, path, AbortSignal.timeout(stewardMs), stewardMs)
    const text = await readText(answer)
    return readJson(text, autoscaleAnswer) ?? own
  } catch {
    return own
  }
}

export function knownHere(backend: Backend, job: JobId): Autoscale | undefined {
  const view = backend.view()
  const known = view.autoscale(job)
  if (known === undefined) return undefined
  const { last, load, ...rest } = known
  return {
    ...{ job, ...rest },
    ...(last && { last: { at: last.at, node: nodeName(view, last.by), reason: last.reason } }),
    ...(load && { wanted: load.wanted }),
    readings: (load?.readings ?? []).map((each) => ({ ...each, text: describeReading(each) })),
  }
}
