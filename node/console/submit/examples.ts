/** Job files to start from: the same that `starling run --example` prints. */
import batch from '../../http/job-file/examples/batch.yaml?raw'
import canary from '../../http/job-file/examples/canary.yaml?raw'
import chain from '../../http/job-file/examples/chain.yaml?raw'
import dispatch from '../../http/job-file/examples/dispatch.yaml?raw'
import schedule from '../../http/job-file/examples/schedule.yaml?raw'
import secret from '../../http/job-file/examples/secret.yaml?raw'
import service from '../../http/job-file/examples/service.yaml?raw'
import system from '../../http/job-file/examples/system.yaml?raw'
import { type Named, withFreeName } from './free-name.ts'

const files = { service, batch, system, schedule, dispatch, canary, secret, chain }

export type ExampleName = keyof typeof files

export const exampleNames = Object.keys(files) as ExampleName[]

/** Without the first line, which tells other editors of the schema. */
export function exampleNamed(name: string, jobs: readonly Named[]): string {
  const file = files[name as ExampleName] ?? service
  return withFreeName(file.slice(file.indexOf('\n') + 1), jobs)
}
