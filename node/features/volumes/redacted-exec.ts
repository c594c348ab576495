/** Runs snapshot commands. Their last line is reported in records and logs, so it must not contain secrets. */
import type { Backend } from '../../api/backend.ts'
import type { Runtime } from '../../tasks/runtime/runtime.ts'
import { redactLines } from '../history/redact.ts'
import { secretValuesOf } from '../history/task-failures.ts'

type Exec = Pick<Runtime, 'exec'>

/** The output is only the last line. It is empty if the instance's secrets are no longer known. */
export function redactedExec(runtimes: Exec, backend: Backend): Exec {
  return {
    async exec(ref, ...rest) {
      const result = await runtimes.exec(ref, ...rest)
      const allocation = backend.view().allocation(ref.allocation)
      const secrets = allocation && secretValuesOf(backend, allocation)
      const text = result.output.trim().split('\n').at(-1)!
      const [output = ''] = secrets ? redactLines([{ stream: 'both', text }], secrets) : []
      return { ...result, output }
    },
  }
}
