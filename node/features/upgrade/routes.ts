/** These routes begin, show and cancel an upgrade of the cluster's agents. */
import { randomBytes } from 'node:crypto'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isStrict } from '../../../protocol/placement/job/strict.ts'
import type { ReleaseFiles, UpgradeBody } from '../../../protocol/records/upgrade.ts'
import { progressOf, upgradeIn } from '../../../protocol/upgrade/progress.ts'
import type { Backend } from '../../api/backend.ts'
import { findNode } from '../../api/find.ts'
import { toWritten } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { getText, shown } from '../artifacts/sources/download.ts'
import { planUpgrade, type Wish, wishSchema } from './plan.ts'
import { filesIn, releaseDirectory, sumsName } from './release.ts'
import { statusOf, statusSchema, type UpgradeStatus } from './status.ts'
import type { UnreadableJobs } from './unreadable-jobs.ts'

type Source = Pick<Backend, 'view' | 'request'>

const status = { shape: { name: 'Upgrade', schema: statusSchema } }

export function upgradeRoutes(backend: Source, unreadable: Pick<UnreadableJobs, 'ids'>): Route[] {
  const present = (upgrade: UpgradeBody | undefined): UpgradeStatus => {
    const view = backend.view()
    return { ...statusOf(upgrade, view.nodes(), view.time()), unreadableJobs: unreadable.ids() }
  }
  return [
    route({
      method: 'GET',
      path: '/v1/upgrade',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Get the version of each node, and the progress of the latest upgrade',
      answers: { 200: status },
      handle: () => present(upgradeIn(backend.view())),
    }),
    route({
      method: 'POST',
      path: '/v1/upgrade',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Upgrade all agents. `upgrade` is null if all reachable agents have that version',
      body: { name: 'UpgradeWish', schema: wishSchema },
      answers: { 200: status, ...problemAnswers(404, 409, 422, 503) },
      handle: async ({ body }) =>
        present(await begin(backend, checkBody('upgrade', wishSchema, body))),
    }),
    route({
      method: 'DELETE',
      path: '/v1/upgrade',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Cancel the upgrade. Nodes that have started it complete it',
      answers: { 200: status, ...problemAnswers(404, 503) },
      async handle() {
        const upgrade = upgradeIn(backend.view())
        if (upgrade === undefined) throw new RequestProblem('not-found', 'no upgrade found')
        return present(await write(backend, { ...upgrade, isCancelled: true }))
      },
    }),
  ]
}

async function begin(backend: Source, wish: Wish): Promise<UpgradeBody | undefined> {
  const files = wish.from === undefined ? wish.files : await filesAt(wish.from, wish.version)
  const view = backend.view()
  const [nodes, now, last] = [nodesIn(view), view.time(), upgradeIn(view)]
  const progress = last && progressOf(last, nodes, now)
  // An upgrade that waits for a node that is down is begun again, to go on without that node.
  if (last && progress?.state === 'running' && progress.missed.length === 0) {
    const advice = '`starling upgrade` shows it, and `starling upgrade --cancel` cancels it'
    throw new RequestProblem('exists', `an upgrade to ${last.version} is in progress: ${advice}`)
  }
  const canary = wish.canary === undefined ? undefined : findNode(view, wish.canary)
  const id = randomBytes(4).toString('hex')
  const upgrade = planUpgrade({ ...wish, files, canary }, nodes, { id, now })
  return upgrade === undefined || wish.dryRun ? upgrade : await write(backend, upgrade)
}

function nodesIn(view: ClusterView) {
  const jobs = view.jobIds().filter((id) => isStrict(view.specs(id)!.activeSpec))
  const running = jobs.flatMap((id) => view.allocations({ job: id }))
  const hosts = new Set(running.flatMap(({ state, member }) => (state === 'running' ? member : [])))
  return view.nodes().map((node) => ({ ...node, isStrict: hosts.has(node.id) }))
}

async function write(backend: Source, upgrade: UpgradeBody): Promise<UpgradeBody> {
  toWritten(await backend.request({ type: 'set-upgrade', upgrade, copies: null }))
  return upgrade
}

async function filesAt(from: string, version: string): Promise<ReleaseFiles> {
  if (!URL.canParse(from)) throw new RequestProblem('invalid', `${from} is not a URL`)
  const base = releaseDirectory(from)
  const location = { url: `${base}/${sumsName}`, advice: 'specify the directory of a release' }
  const { text } = await getText(location, process.env).catch((error: Error) => {
    throw new RequestProblem('invalid', `the agent cannot read the release: ${error.message}`)
  })
  const files = filesIn(text, version)
  if (typeof files === 'string') throw new RequestProblem('invalid', `${shown(base)} ${files}`)
  return Object.fromEntries(
    files.map(({ arch, sha256, name }) => [arch, { sha256, source: `${base}/${name}` }]),
  )
}
