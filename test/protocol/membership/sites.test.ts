/** An outage between sites is no death for a while, and a death inside a site is found as fast as without sites. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { Members } from '../worlds/members.ts'

const sites = suite('membership/sites')
const { sitePatienceMs } = defaultConfig

/** The members of `office` have that site. The others have no label. */
function clusterOf(all: string, office: string): Members {
  const cluster = new Members()
  for (const name of office) cluster.sites.set(name, 'office')
  for (const name of all) cluster.start(name, { join: name === 'a' ? [] : ['a'] })
  cluster.network.advance(10_000)
  cluster.network.takeLog()
  return cluster
}

function cutOff(cluster: Members, office: string): void {
  const rest = cluster.members.filter((each) => !office.includes(each))
  cluster.network.partition([...office], rest)
}

function msUntilDown(cluster: Members, member: MemberId): number {
  const from = cluster.network.now
  while (cluster.stateAt('a', member) !== 'down' && cluster.network.now - from < 60_000)
    cluster.network.advance(50)
  return cluster.network.now - from
}

function deathsInOutage(cluster: Members, office: string): string[] {
  cutOff(cluster, office)
  cluster.network.advance(10_000)
  cluster.network.healAll()
  cluster.network.advance(30_000)
  return cluster.network.takeLog().filter((line) => line.includes(' down/'))
}

const many = 'abcdefghijklmnopqrstuvwxyz'

for (const [all, office] of [
  ['ab', 'b'],
  ['abcde', 'de'],
  ['abcde', 'e'],
  [many, 'yz'],
] as const) {
  sites(`${office} of ${all.length}: an outage of 10 s is a death only without the label`, () => {
    assert.equal(deathsInOutage(clusterOf(all, office), office), [])
    assert.ok(deathsInOutage(clusterOf(all, ''), office).length > 0)
  })

  sites(`${office} of ${all.length}: a site that stays away is declared down`, () => {
    const cluster = clusterOf(all, office)
    cutOff(cluster, office)
    const ms = msUntilDown(cluster, office[0]!)
    assert.ok(ms >= sitePatienceMs && ms <= sitePatienceMs + 3000, `${ms} ms`)
  })
}

sites('a death is found as fast as without sites, also if no observer is in its site', () => {
  const observers = (cluster: Members) => cluster.membership('a').parts.around.observers('z')
  const plain = clusterOf(many, '')
  const outsider = [...many].find(
    (each) => !'az'.includes(each) && !observers(plain).includes(each),
  )
  const insider = observers(plain).find((each) => each !== 'a')
  plain.network.silence('z')
  const usualMs = msUntilDown(plain, 'z')
  for (const other of [outsider, insider]) {
    const cluster = clusterOf(many, `${other}z`)
    cluster.network.silence('z')
    const ms = msUntilDown(cluster, 'z')
    assert.ok(ms <= usualMs + 200, `${ms} ms with ${other}, and ${usualMs} ms without sites`)
  }
})

sites('a probe that fails within a site just after an outage is no death', () => {
  for (let outageMs = 6000; outageMs <= 10_000; outageMs += 250) {
    const cluster = clusterOf('abcde', 'de')
    const { network } = cluster
    cutOff(cluster, 'de')
    network.advance(outageMs)
    network.healAll()
    network.silence('e')
    network.advance(900)
    network.healAll()
    network.advance(30_000)
    const deaths = network.takeLog().filter((line) => line.includes(' down/'))
    assert.equal(deaths, [], `after an outage of ${outageMs} ms`)
  }
})

sites.run()
