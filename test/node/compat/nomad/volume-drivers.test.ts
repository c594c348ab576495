/** What the volume drivers of a Nomad container become. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { at } from '../compose/project.ts'
import { jobWith } from './job.ts'

const drivers = suite('compat/nomad/volume-drivers')

function volumeOf(config: string): unknown {
  const { jobs, refusals } = jobWith({ config })
  assert.equal(refusals, [])
  return at(jobs[0], 'tasks.0.docker.mounts.0.volume')
}

drivers('volume_driver applies to named volumes', () => {
  assert.equal(volumeOf('volume_driver = "pxd"; volumes = ["data:/data"]'), { driver: 'pxd' })
  assert.is(volumeOf('volume_driver = "local"; volumes = ["data:/data"]'), undefined)
})

drivers('driver_config carries over with its variables', () => {
  const given = `driver_config { name = "local"; options { type = "nfs"; device = ":/\${NOMAD_JOB_NAME}"; }; }`
  const mount = `mount { type = "volume"; source = "data"; target = "/data"; volume_options { ${given}; }; }`
  assert.equal(volumeOf(mount), { options: { type: 'nfs', device: ':/j' } })
})

drivers.run()
