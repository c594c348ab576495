/** `GET /v1/doctor` gathers the checkups of the agents, and judges them together with what this agent knows. */

import { json as readJson } from 'node:stream/consumers'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { check } from '../../../protocol/base/schema.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { ask } from '../../api/proxy.ts'
import { allAllocations, allJobs } from '../../api/whole-cluster.ts'
import { named } from '../../base/named.ts'
import { type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { usualPorts } from '../../tasks/runtime/ports.ts'
import type { BackupFeature } from '../backup/feature.ts'
import type { LoadRouteSource } from '../ingress/table/read.ts'
import type { PathsFeature } from '../paths/feature.ts'
import { byUrgency, checkUp, type OwnSettings } from './checkup.ts'
import { meshFacts } from './mesh-facts.ts'
import {
  checkupSchema,
  examinedMax,
  type Patient,
  patientOf,
  type Report,
  reportSchema,
  targetsPath,
  targetsSchema,
  trustFacts,
} from './rules/facts.ts'

const checkupPath = '/v1/doctor/checkup'
/** A checkup takes 5 s where the DNS is silent, and a link may have to be opened first. */
const answerMs = 10_000

interface Sources {
  readonly loadRouteSource: LoadRouteSource
  readonly backend: Backend
  readonly settings: OwnSettings
  readonly paths: Pick<PathsFeature, 'gather'>
  readonly backup: Pick<BackupFeature, 'shown'>
  readonly roster: { readonly isLocked: boolean }
}

type Told = Pick<Patient, 'checkup' | 'silence'>

export function doctorRoutes(sources: Sources): Route[] {
  const { backend, settings } = sources
  return [
    route({
      method: 'GET',
      path: '/v1/doctor',
      need: { role: 'admin', subject: 'cluster' },
      summary: `Run diagnostics on up to ${examinedMax} nodes, and suggest fixes`,
      answers: { 200: { shape: { name: 'DoctorReport', schema: reportSchema } } },
      handle: ({ reply }) => examine(sources, signalOf(reply)),
    }),
    route({
      method: 'GET',
      path: checkupPath,
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Run diagnostics on this node, and test its connectivity to others',
      answers: { 200: { shape: { name: 'Checkup', schema: checkupSchema } } },
      handle: () => checkUp(backend, settings),
    }),
    route({
      method: 'GET',
      path: targetsPath,
      need: { role: 'admin', subject: 'cluster' },
      summary:
        'List the ports at which other nodes can test this one. One of them is opened for 10 s',
      answers: { 200: { shape: { name: 'DoctorTargets', schema: targetsSchema } } },
      async handle() {
        const { offerTargets } = await import('./connections/targets.ts')
        return { targets: await offerTargets(backend.view(), settings.ports ?? usualPorts) }
      },
    }),
  ]
}

async function examine(
  { backend, settings, roster, loadRouteSource, paths, backup }: Sources,
  signal: AbortSignal,
): Promise<Report> {
  const view = backend.view()
  const nodes = view.nodes()
  const others = byUrgency(view).filter(({ id, state }) => id !== view.self && isPresent(state))
  const tested = view.meshSetting()?.isOn ? paths.gather(true, signal) : undefined
  const loaded = backend.interests.load([{ prefix: '' }])
  const asked = Promise.all([
    checkUp(backend, settings).then((checkup): [string, Told] => [view.self, { checkup }]),
    ...others
      .slice(0, examinedMax - 1)
      .map(async ({ id }): Promise<[string, Told]> => [id, await askAgent(backend, id, signal)]),
  ])
  const [answers, map] = await Promise.all([asked, tested])
  const told = new Map(answers)
  const { Overview } = await import('../ingress/overview.ts')
  const overview = new Overview(backend, settings.ingress, await loadRouteSource(backend))
  await overview.prepare()
  const unknownJobs = await loaded
  const allocations = await allAllocations(view)
  const { diagnose } = await import('./diagnose.ts')
  const findings = diagnose({
    nodes: nodes.map((node) => ({ ...patientOf(node), ...told.get(node.id) })),
    quorum: view.quorum(),
    ...trustFacts((key) => view.record(key), view.time()),
    shards: view.shards(),
    unknownJobs,
    isLocked: roster.isLocked,
    jobs: await allJobs(view),
    volumes: view.volumes(),
    backups: backup.shown(),
    pending: allocations.filter(({ state }) => state === 'pending'),
    ...meshFacts(view, allocations),
    paths: map?.paths ?? [],
    now: view.time(),
    certificates: overview.certificateProblems(),
    expiring: overview.expiring(),
  })
  const examined = answers.filter(([, { checkup }]) => checkup !== undefined).length
  const living = others.length + 1
  const rest = examined < living ? ' The others were checked only from replicated state.' : ''
  const left = nodes.filter(({ state, isRevoked }) => state === 'left' && !isRevoked)
  const names = left.map(({ id, body }) => body?.name ?? id)
  const gone = left.length > 0 ? ` These were shut down cleanly: ${named(names)}.` : ''
  const scope = `${nodeName(view, view.self)} checked ${examined} of ${living} live nodes.${rest}${gone}`
  return { scope, findings, quorum: view.quorum() }
}

/** An agent of an earlier release has no such route, and so has nothing to tell. */
async function askAgent(backend: Backend, member: string, signal: AbortSignal): Promise<Told> {
  try {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(2 * answerMs)])
    const answer = await ask(backend, member, checkupPath, limit, answerMs)
    const said = await readJson(answer)
    const checked = check(checkupSchema, said)
    if (checked.ok) return { checkup: checked.value }
    return answer.statusCode! < 500
      ? {}
      : { silence: `diagnostics failed (${(said as { detail?: string }).detail})` }
  } catch (error) {
    return { silence: (error as Error).message }
  }
}
