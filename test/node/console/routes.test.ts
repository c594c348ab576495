/** The states of certificates on the Routes page. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { certificatesOf } from '../../../node/console/routes/condition.ts'
import type { ShownRoute } from '../../../node/features/ingress/routes.ts'

const routes = suite('console routes')
const dayMs = 86_400_000

function secure(host: string, untilDay?: number): ShownRoute {
  return {
    kind: 'job',
    name: 'web',
    field: 'services[0].routes[0]',
    place: host,
    route: { host, tls: { secret: 'pem' } },
    healthy: 1,
    share: 1,
    problems: [],
    ...(untilDay !== undefined && { certifiedUntil: untilDay * dayMs }),
  }
}

routes('each host has one certificate, and the worst comes first', () => {
  const all = [secure('a', 70), secure('a'), secure('b', 13), secure('c', 9), secure('d')]
  assert.equal(
    certificatesOf(all, 10 * dayMs).map(({ host, state, text }) => [host, state, text]),
    [
      ['c', 'failing', 'expired 1 day ago (1970-01-10)'],
      ['d', 'failing', 'missing or invalid'],
      ['b', 'waiting', 'expires in 3 days (1970-01-14)'],
      ['a', 'healthy', 'expires in 60 days (1970-03-12)'],
    ],
  )
})

routes.run()
