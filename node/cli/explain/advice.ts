/** `advice`: what people could change, so that the cluster holds more or survives more. */
import { type Command, InvalidArgumentError } from 'commander'
import type { Client } from '../../client/client.ts'
import type { Advice } from '../../features/advice/advice.ts'
import { type CommonOptions, print, printJson, reading } from '../command.ts'
import { jobPath } from '../names.ts'

interface AdviceOptions extends CommonOptions {
  apply?: boolean
}

export function addAdvice(program: Command): void {
  reading(program, 'advice [job]', 'Recommend changes for better capacity and resilience')
    .option('--apply', "set the job's CPU and memory to its observed usage")
    .act(async (client, job: string | undefined, options: AdviceOptions) => {
      if (options.apply) return await apply(client, job, options)
      if (job !== undefined && !job.endsWith('/')) await client.get(jobPath(job))
      const all = await client.get<{ items: Advice[] }>('/v1/advice')
      const items = all.items.filter(
        (each) =>
          job === undefined || (job.endsWith('/') ? each.job?.startsWith(job) : each.job === job),
      )
      if (options.json) printJson({ items })
      else
        print(
          items.map(show).join('\n') ||
            'no recommendations; usage is evaluated after an instance has run for an hour\n',
        )
    })
}

async function apply(client: Client, job: string | undefined, { json }: AdviceOptions) {
  if (job === undefined) throw new InvalidArgumentError('name the job: starling advice JOB --apply')
  const answer = await client.post(`${jobPath(job)}/apply-advice`)
  if (json) return printJson(answer)
  const { applied } = answer as { applied: Advice[] }
  const lines = applied.map(({ say, todo }) => `${say} ${todo}\n`)
  print(
    `${lines.join('')}Applied. The instances are being replaced; run \`starling rollback ${job}\` to undo.\n`,
  )
}

function show({ job, kind, say, evidence, todo, change }: Advice): string {
  const how =
    change && kind.startsWith('asks-') ? ` Apply with \`starling advice ${job} --apply\`.` : ''
  return `${say}\n  ${evidence}\n  → ${todo}${how}\n`
}
