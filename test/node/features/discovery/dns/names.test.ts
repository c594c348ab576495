/** What names lead to. */
import type { RecordType } from '@dnsquery/dns-packet'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ask } from './fixture.ts'

const names = suite('names in DNS')

function check(table: readonly [string, RecordType, string][]): void {
  for (const [name, type, expected] of table)
    assert.is(ask(name, type), expected, `${name} ${type}`)
}

const far = '2 3 n2.node.starling:2001'
const near = '1 1 n1-rack.node.starling:2000'

names('of services', () => {
  check([
    ['web.service.starling', 'A', '10.96.1.2'],
    ['WEB.Service.starling', 'A', '10.96.1.2'],
    ['web.service.starling', 'AAAA', 'no data'],
    ['web.service.starling', 'SRV', `${near},${far}`],
    ['web.service.starling', 'TXT', 'port=80'],
    ['web.service.starling', 'ANY' as RecordType, '10.96.1.2'],
    ['_http._tcp.web.service.starling', 'SRV', near],
    ['_http._tcp.web.service.starling', 'A', 'no data'],
    ['_tcp.web.service.starling', 'SRV', 'no data'],
    ['_smtp._tcp.web.service.starling', 'SRV', 'NXDOMAIN'],
    ['_log._udp.log.service.starling', 'SRV', near],
    ['_log._tcp.log.service.starling', 'SRV', 'NXDOMAIN'],
    ['log.service.starling', 'TXT', 'port=514,protocol=udp'],
    ['db.shop.service.starling', 'A', '10.96.1.3'],
    ['db.shop.service.starling', 'SRV', 'no data'],
    ['db.shop--eu.service.starling', 'A', '10.96.1.4'],
    ['shop.service.starling', 'A', 'no data'],
    ['db.service.starling', 'A', 'NXDOMAIN'],
    ['x.web.service.starling', 'A', 'NXDOMAIN'],
  ])
})

names('of a service that leads to its slots, and of aliases', () => {
  check([
    ['pg.shop.svc.cluster.local', 'A', '10.104.1.0'],
    ['pg-1.pg.shop.svc.cluster.local', 'A', '10.104.1.1'],
    ['pg-2.pg.shop.service.starling', 'A', 'NXDOMAIN'],
    ['pg.shop', 'SRV', '1 1 pg-0.pg.shop.svc.cluster.local:5432'],
    ['_http._tcp.pg.shop.svc', 'SRV', '1 1 pg-0.pg.shop.svc.cluster.local:5432'],
    ['site.shop', 'A', '10.96.1.2'],
    ['loop.shop', 'A', 'elsewhere'],
    ['pg-0.pg', 'A', 'elsewhere'],
  ])
  assert.is(ask('pg-0.pg', 'A', 'shop'), '10.104.1.0')
  assert.equal(
    ['shop', 'shop/eu', ''].map((folder) => ask('DB.example.com', 'A', folder)),
    ['10.96.1.3', 'elsewhere', 'elsewhere'],
  )
})

names('of jobs, slots and nodes', () => {
  check([
    ['web.job.starling', 'A', '10.0.0.1'],
    ['0.web.job.starling', 'A', '10.0.0.1'],
    ['1.web.job.starling', 'A', 'NXDOMAIN'],
    ['1.cart.shop.job.starling', 'AAAA', 'fd00::2'],
    ['1.cart.shop.job.starling', 'A', 'no data'],
    ['1.cart.shop.job.starling', 'SRV', '2 1 n2.node.starling:2000'],
    ['_http._tcp.cart.shop.job.starling', 'SRV', '2 1 n2.node.starling:2000'],
    ['0.web.job.starling', 'TXT', 'slot=0,node=N1.rack,port.http=2000'],
    ['0.kafka.job.starling', 'A', '10.104.0.0'],
    ['1.kafka.job.starling', 'A', '10.104.0.1'],
    ['shop.job.starling', 'A', 'no data'],
    ['n1-rack.node.starling', 'A', '10.0.0.1'],
    ['n1-rack.node.starling', 'TXT', 'zone=z1'],
    ['n9.node.starling', 'A', 'NXDOMAIN'],
  ])
})

names('of the domain itself', () => {
  check([
    ['starling', 'A', 'no data'],
    ['starling', 'NS', 'ns.starling'],
    ['ns.starling', 'A', '10.96.0.10'],
    ['api.starling', 'A', '10.96.0.1'],
    ['_http._tcp.api.starling', 'SRV', '1 1 n1-rack.node.starling:4600'],
    ['service.starling', 'A', 'no data'],
    ['nothing.starling', 'A', 'NXDOMAIN'],
    ['example.com', 'A', 'elsewhere'],
    ['.', 'NS', 'elsewhere'],
  ])
})

names('of addresses', () => {
  check([
    ['2.1.96.10.in-addr.arpa', 'PTR', 'web.service.starling'],
    ['1.0.104.10.in-addr.arpa', 'PTR', '1.kafka.job.starling'],
    ['1.0.0.10.in-addr.arpa', 'PTR', 'n1-rack.node.starling'],
    [`2.${'0.'.repeat(27)}0.0.d.f.ip6.arpa`, 'PTR', 'n2.node.starling'],
    ['9.9.96.10.in-addr.arpa', 'PTR', 'NXDOMAIN'],
    ['9.9.9.9.in-addr.arpa', 'PTR', 'elsewhere'],
  ])
})

names('as Mesos-DNS has them', () => {
  check([
    ['web.marathon.starling', 'A', '10.0.0.1'],
    ['web.marathon.slave.mesos', 'A', '10.0.0.1'],
    ['cart-shop.marathon.mesos', 'AAAA', 'fd00::2'],
    ['_cart-shop._tcp.marathon.mesos', 'SRV', '2 1 n2.node.starling:2000'],
    ['_http._web._tcp.marathon.starling', 'SRV', near],
    ['_smtp._web._tcp.marathon.starling', 'SRV', 'NXDOMAIN'],
    ['marathon.mesos', 'A', 'no data'],
    ['web.chronos.mesos', 'A', 'elsewhere'],
    ['shopdb.marathon.l4lb.thisdcos.directory', 'A', '10.96.1.3'],
    ['none.marathon.l4lb.thisdcos.directory', 'A', 'elsewhere'],
  ])
})

names('a short name means the service of the own folder', () => {
  const table: [string, string, string][] = [
    ['web', '', '10.96.1.2'],
    ['db', '', 'elsewhere'],
    ['db', 'shop', '10.96.1.3'],
    ['my_db', 'shop', '10.96.1.9'],
    ['db', 'shop/eu', '10.96.1.4'],
    ['web', 'shop', 'elsewhere'],
    ['db.shop', '', '10.96.1.3'],
    ['db.shop.svc.cluster.local', '', '10.96.1.3'],
    ['web.default.svc', 'shop', '10.96.1.2'],
    ['db.default.svc.cluster.local', '', 'elsewhere'],
    ['github.com', '', 'elsewhere'],
    ['github', 'com', '10.96.1.6'],
    ['github.com.service.starling', '', '10.96.1.6'],
  ]
  for (const [name, folder, expected] of table)
    assert.is(ask(name, 'A', folder), expected, `${name} in ${folder}`)
  assert.is(ask('_http._tcp.web.default.svc.cluster.local', 'SRV'), near)
})

names.run()
