/** `artifacts` and `artifact`: the files that nodes keep for tasks, who needs them, and how one is removed. */
import { Argument, type Command } from 'commander'
import { named } from '../../base/named.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { Holding, Holdings, RemovedArtifact } from '../../features/artifacts/holdings.ts'
import { type CommonOptions, print, printJson, reading } from '../command.ts'
import { sentenceOnPulls } from '../downloads.ts'
import { table } from '../text/table.ts'

export function addArtifacts(program: Command): void {
  reading(program, 'artifacts [job]', 'List the artifacts that nodes store').act(
    async (client, job: string | undefined, options: CommonOptions) => {
      const found = await client.get<Holdings>('/v1/artifacts', { job })
      if (options.json) return printJson(found)
      print(showHoldings(found.items))
      for (const pull of found.pulls ?? []) print(`${sentenceOnPulls([pull])}\n`)
      for (const { node, reason } of found.missing) print(`no data from ${node}: ${reason}\n`)
    },
  )
  reading(program, 'artifact', 'Delete an unused artifact from all nodes')
    .addArgument(new Argument('<action>').choices(['delete']))
    .argument('<digest>', 'the beginning of its SHA-256, as `starling artifacts` shows it')
    .act(async (client, _action: string, digest: string, options: CommonOptions) => {
      const { items } = await client.get<Holdings>('/v1/artifacts')
      const [found, ...others] = items.filter(({ sha256 }) => sha256.startsWith(digest))
      if (found === undefined || others.length > 0)
        throw new CommandFailure(
          `${found ? `${others.length + 1} files begin` : 'no file begins'} with ${digest}`,
        )
      const path = `/v1/artifacts/${found.sha256}`
      const answer = await client.delete<RemovedArtifact>(path)
      if (options.json) return printJson(answer)
      const { nodes, missing } = answer
      print(`${nameOf(found)} removed from ${named(nodes)}\n`)
      for (const { node, reason } of missing) print(`${node} may still have it: ${reason}\n`)
    })
}

function nameOf({ name, sha256 }: Holding): string {
  return name ?? sha256.slice(0, 12)
}

function showHoldings(items: readonly Holding[]): string {
  if (items.length === 0) return 'no artifacts\n'
  const rows = items.map(({ sha256, name = '-', bytes, nodes, arriving, jobs }) => [
    ...[
      sha256.slice(0, 12),
      name,
      `${Math.max(Math.sign(bytes), Math.round(bytes / 2 ** 20))} MiB`,
    ],
    [...nodes, ...arriving.map(({ node }) => `${node} (downloading)`)].join(', '),
    jobs.length === 0 ? '-' : named(jobs),
  ])
  return table(['SHA-256', 'NAME', 'SIZE', 'NODES', 'JOBS'], rows)
}
