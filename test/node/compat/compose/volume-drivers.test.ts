/** What the `driver` and `driver_opts` of a Compose volume become. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { obstaclesOf } from '../../../../node/cli/compat/consent.ts'
import { at, translated } from './project.ts'

const drivers = suite('compat/compose/volume-drivers')

function stackWith(declared: string, mount = 'data:/data') {
  const { jobs, notes } = translated(
    `services: { a: { image: a, restart: always, volumes: [${mount}] } }\nvolumes: { data: { ${declared} } }`,
  )
  return { jobs, notes, mounts: at(jobs[0]!.job, 'tasks.0.docker.mounts') }
}

drivers('a share becomes a Docker volume of the stack, which its node has to allow', () => {
  const options = { type: 'nfs', o: 'addr=nas.example', device: ':/media' }
  const { jobs, notes, mounts } = stackWith(`driver_opts: ${JSON.stringify(options)}`)
  assert.equal(notes, [])
  assert.equal(mounts, [{ source: 'shop_data', target: '/data', volume: { options } }])
  assert.equal(jobs[0]!.engineVolumes, ['shop_data'])
  const [obstacle, ...others] = obstaclesOf(jobs, [{ name: 'n1', policy: {} }])
  assert.equal([obstacle?.wish.value, obstacle?.entry, others], ['local:nfs', undefined, []])
  assert.equal(obstaclesOf(jobs, [{ name: 'n1', policy: { 'volume-drivers': ['local:nfs'] } }]), [])
})

drivers('a plugin carries over, and a password in the options gets a warning', () => {
  const { notes, mounts } = stackWith('driver: sshfs, driver_opts: { port: 22, password: x }')
  assert.equal(at(mounts, '0.volume'), { driver: 'sshfs', options: { port: '22', password: 'x' } })
  assert.equal(
    notes.map(({ path, isRefusal }) => [path, isRefusal]),
    [['volumes.data', undefined]],
  )
})

drivers('a bind is a host path, with its relative device, its `ro` and the subpath', () => {
  const declared = 'driver_opts: { type: none, o: "rbind,ro", device: ./files }'
  const mount = '{ type: volume, source: data, target: /data, volume: { subpath: a } }'
  assert.equal(stackWith(declared, mount).mounts, [
    { source: '/shop/files/a', target: '/data', readOnly: true },
  ])
})

drivers('the local driver without options stays a volume of the job', () => {
  assert.equal(at(stackWith('driver: local').jobs[0]!.job, 'volumes.0.name'), 'data')
})

drivers.run()
