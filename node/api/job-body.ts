/** The body of a request that brings a job. It is normalized before access control, which so sees what is stored. */
import { limits } from '../../protocol/base/limits.ts'
import { declaredOptions, type GivenValues } from '../../protocol/input/job-options.ts'
import { childOf } from '../../protocol/input/normalize.ts'
import { withSiblings } from '../../protocol/input/siblings.ts'
import { jobSchema } from '../../protocol/records/job/job.ts'
import { jobFrom } from '../http/job-file/text.ts'
import { texts } from '../http/parameter.ts'
import { RequestProblem } from '../http/problem.ts'
import type { Shape } from '../http/route.ts'
import { callerOf, covers } from './auth/caller.ts'
import type { Backend } from './backend.ts'

export const optionValues = {
  var: texts('A value for an option of the job file, as NAME=value. May be repeated.'),
}

export function jobBody(backend: Backend): Shape {
  return {
    name: 'JobSpec',
    schema: jobSchema,
    limit: `a job may have at most ${limits.recordBodyBytes} bytes`,
    normalize(input, request) {
      const job = jobFrom(input, valuesIn(request.query, declaredOptions(input.value)))
      const exists = (id: string): boolean =>
        covers(callerOf(request), id) && backend.view().job(id) !== undefined
      return withSiblings(childOf(request.params, 'id') ?? childOf(job, 'id'), job, exists)
    },
  }
}

function valuesIn(query: unknown, declared: readonly string[]): GivenValues {
  const pairs = [childOf(query, 'var') ?? []].flat().map((each): [string, string] => {
    const [name = '', value] = String(each).split(/=(.*)/s, 2)
    if (value !== undefined && declared.includes(name)) return [name, value]
    const message =
      value === undefined
        ? 'must be NAME=value'
        : `sets ${name}, which \`options\` does not declare`
    throw new RequestProblem('invalid', 'the job is not valid', {
      issues: [{ path: '?var', message }],
    })
  })
  return new Map(pairs)
}
