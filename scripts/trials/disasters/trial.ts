/** A cluster loses more and more of its machines, and its operator does what the pages in docs/operations/ say. */
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { files, shell, withMachines } from '../install/bed.ts'
import { Site, sectionOf } from './site.ts'

const page = `curl -fsS -m 5 "$(starling services | awk '$1 == "web" { print $2 }')/page"`
const starts = `starling exec db -- sh -c 'cat $VOLUME_DATA/starts'`
const runsOn = (job: string, nodes: string, count = 1) =>
  new RegExp(`(^${job}\\.\\S+ +${job} +\\d+ +m[${nodes}] +running +yes.*\\n){${count}}`, 'm')

export async function tryDisasters(): Promise<boolean> {
  const release = join(files, 'disasters')
  if (process.env.REUSE === undefined) {
    rmSync(release, { recursive: true, force: true })
    shell(`node scripts/release.ts --maintainer 'Trial <trial@example.com>' --snapshot 0.0.1 \\
      --arch x64 --format run --out ${release}`)
  }
  cpSync(join(import.meta.dirname, 'jobs.yaml'), join(release, 'jobs.yaml'))
  await withMachines(8, async (directory) => {
    const site = new Site(directory)
    for (const story of [begin, loseNode, loseRack, loseMajority, loseAll, takeOut])
      await story(site)
  })
  return true
}

/** The volume and the singleton begin on the machine that is lost first. */
async function begin(site: Site): Promise<void> {
  site.type('sh install.sh --listen 0.0.0.0:4601 --labels rack=a')
  for (const [i, rack] of [...'bbcc'].entries()) site.join(i + 2, `--labels rack=${rack}`)
  site.type(`starling cordon m1 m2 m3 m4
    printf sesame | starling secret set word
    echo open >pushed && starling push pushed
    sed "s/DIGEST/$(sha256sum <pushed | cut -c-64)/" jobs.yaml | starling run -
    rm pushed`)
  await site.expect('db runs on m5', starts, /^m5\n$/)
  await site.expect('ledger runs on m5', 'starling ps', runsOn('ledger', '5'))
  site.type('starling uncordon m1 m2 m3 m4 && starling scale web 3 --wait')
  await site.expect('the volume has a copy', 'starling volumes', / ago\n/)
  assert.match(site.follow('sizing.md', 'How many nodes do I need?'), /^web \d +m[23] → m[145]\b/m)
  assert.match(
    site.follow('monitoring.md', 'Check cluster health from the command line'),
    /nodes: 5 alive/,
  )
}

async function loseNode(site: Site): Promise<void> {
  site.type('starling cordon m2 m3 m4')
  site.destroy(5)
  await site.expect('db waits for its node', 'starling why db', /the volume is on m5/)
  assert.match(site.follow('disaster-recovery.md', 'Assess the damage'), /m5 \(gone\)/)
  await site.expect('ledger moves by itself', 'starling ps', runsOn('ledger', '1'))
  site.follow('disaster-recovery.md', 'Recover from a lost node')
  await site.expect('db goes on with its copy', starts, /^m5\nm1\n$/)
  site.type('starling uncordon m2 m3 m4')
  const missed = `curl -s -H "Authorization: Bearer $(starling token --data /var/lib/starling)" \\
    127.0.0.1:4600/metrics | grep -c ^starling_node_down`
  await site.expect('the metrics miss the node', missed, /^1\n/)
  site.join(6, '--name m5 --labels rack=c')
  await site.expect('its successor counts', 'starling status', /5 of 5 voters/)
  await site.expect('the metrics miss no node', missed, /^0\n/)
  await site.expect('they have all that the page names', `${missed.split('|')[0]}`, namedMetrics())
}

/** `starling_node_down` has no values at that time, but its description is there. */
function namedMetrics(): RegExp {
  const names = sectionOf('monitoring.md', 'Alert rules').match(/starling_\w+/g)!
  return new RegExp(`^${names.map((name) => `(?=.*# HELP ${name} )`).join('')}`, 's')
}

async function loseRack(site: Site): Promise<void> {
  const ledger = () => /^ledger\S+/m.exec(site.type('starling ps ledger'))![0]
  const before = ledger()
  site.destroy(2, 3)
  await site.expect('web is whole without the rack', 'starling ps', runsOn('web', '145', 3))
  site.follow('disaster-recovery.md', 'Recover from a lost rack')
  await site.expect('three nodes count', 'starling status', /3 of 3 voters/)
  assert.equal(ledger(), before)
}

async function loseMajority(site: Site): Promise<void> {
  site.destroy(4, 6)
  await site.expect(
    'ledger has stopped',
    'starling why ledger',
    /waiting for a quorum|needs a quorum/,
  )
  await site.expect('web is whole on the last node', 'starling ps', runsOn('web', '1', 3))
  site.follow('disaster-recovery.md', 'Recover from loss of quorum')
  await site.expect('ledger runs again', 'starling ps', runsOn('ledger', '1'))
}

async function loseAll(site: Site): Promise<void> {
  site.follow('backup.md', 'Back up to files')
  site.moveTo(7, ['backup', 'cluster.key'])
  site.destroy(1)
  const rebuild = (block: number) =>
    site.follow('disaster-recovery.md', 'Rebuild a cluster from a backup', block)
  const line = /^sh install\.sh .*/m.exec(rebuild(0))![0]
  site.type(`${line} --name m2`, 8)
  site.type('starling cordon m7')
  assert.equal(rebuild(1), 'restored: 1 secret, 3 jobs\n')
  await site.expect('web has its pushed file and its secret', page, /^open sesame\n$/)
  await site.expect('ledger runs in the new cluster', 'starling ps', runsOn('ledger', '2'))
  site.follow('disaster-recovery.md', 'Restore volumes from a backup')
  await site.expect('db has its data', starts, /^m5\nm1\nm2\n$/)
  site.type('starling uncordon m7')
}

async function takeOut(site: Site): Promise<void> {
  for (const block of [0, 1])
    site.follow('drain-and-rebalance.md', 'Drain a node for maintenance', block)
  await site.expect('db is back after a drain', starts, /^m5\nm1\nm2\nm2\n$/)
  site.follow('drain-and-rebalance.md', 'Remove a node from the cluster')
  site.type('command sh install.sh --uninstall', 8)
  await site.expect('db has left with its data', starts, /^m5\nm1\n(m2\n)+m7\n$/)
  await site.expect('the machine no longer counts', 'starling status', /1 of 1 voter/)
  await site.expect('web answers', page, /^open sesame\n$/)
}
