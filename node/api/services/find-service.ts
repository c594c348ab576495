/** Finds the service that somebody means, who may have a name from DNS or an address at hand. */
import { isIPv4 } from 'node:net'
import { lowerBound } from '../../../protocol/base/list.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { serviceIn } from '../../../protocol/records/job/service.ts'
import { RequestProblem } from '../../http/problem.ts'
import { labelsOf, serviceOfLabels } from '../../tasks/services/full-names.ts'

const namedMax = 5
const endings = /(\.service(\.starling)?|\.svc(\.cluster\.local)?)\.?$/

/**
 * Returns the name of the service: `shop/db` for `shop/db`, `db.shop`, `db.shop.service.starling`, the address of the
 * service, and URLs with any of these. What fits nothing stays as it is, unless the view `isPartial`.
 */
export function meantService(
  view: Pick<ClusterView, 'serviceNames' | 'address'>,
  text: string,
  isPartial = false,
): string {
  const names = view.serviceNames()
  const has = (name: string): boolean => names[lowerBound(names, (each) => each < name)] === name
  if (has(text)) return text
  const [, host = text] = /^(?:\w+:\/\/)?([^/:]+)(?::\d+)?\/?$/.exec(text.toLowerCase()) ?? []
  const labels = host.replace(endings, '').replace(/\.default$/, '')
  if (isIPv4(host)) return names.find((name) => view.address(name) === host) ?? text
  const usual = serviceOfLabels(labels)
  if (has(usual) && labelsOf(usual) === labels) return usual
  return (
    names.find((name) => labelsOf(name) === labels) ??
    (isPartial && labelsOf(usual) === labels ? usual : text)
  )
}

/** Says what there is instead. */
export function noService(
  view: Pick<ClusterView, 'serviceNames' | 'job'>,
  text: string,
): RequestProblem {
  const instead = insteadOf(view, text.replace(/\/$/, ''))
  return new RequestProblem('not-found', `no service ${text}${instead && `, but ${instead}`}`)
}

function insteadOf(view: Pick<ClusterView, 'serviceNames' | 'job'>, name: string): string {
  const names = view.serviceNames()
  const within = names.filter((each) => isWithin(name, each))
  if (within.length > 0) return `the folder ${name}/ has ${listOf(within)}`
  const last = name.split('/').at(-1)!
  const alike = names.filter((each) => each.split('/').at(-1) === last)
  if (alike.length > 0) return `there is ${listOf(alike)}`
  const spec = view.job(name)?.spec
  if (spec === undefined) return ''
  const offered = spec.services.map((each) => serviceIn(spec.id, each.name))
  return offered.length > 0
    ? `the job ${name} offers ${listOf(offered)}`
    : `there is a job ${name}: add \`services\` to its file to define one`
}

function listOf(names: readonly string[]): string {
  const more = names.length > namedMax ? [`${names.length - namedMax} more`] : []
  return [...names.slice(0, namedMax), ...more].join(', ')
}
