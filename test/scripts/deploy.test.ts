/** What the deployment files must do for an agent to work. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { withGpus } from '../../node/tasks/runtime/resources/offer.ts'
import { usualRange } from '../../protocol/discovery/address-range.ts'
import { skipIf } from '../skip.ts'

const test = suite('deployment files')

test('droplets are in a VPC outside the addresses of services', () => {
  const read = (name: string): string =>
    readFileSync(`scripts/deploy/terraform/digitalocean/${name}.tf`, 'utf8')
  assert.match(read('main'), /vpc_uuid = .*digitalocean_vpc\.machines/)
  const [, network] = /"ip_range" \{[^}]*default += "([\d.]+)\/20"/.exec(read('variables'))!
  assert.not.ok(usualRange.includes(network!))
})

test('cloud-init installs what the mesh needs, and Terraform founds a cluster with it', () => {
  const { packages } = parse(readFileSync('scripts/deploy/cloud-init.yaml', 'utf8'))
  for (const name of ['iproute2', 'nftables', 'wireguard-tools'])
    assert.ok(packages.includes(name), name)
  for (const cloud of readdirSync('scripts/deploy/terraform')) {
    const read = (name: string) =>
      readFileSync(`scripts/deploy/terraform/${cloud}/${name}.tf`, 'utf8')
    assert.match(read('main'), /mesh = var\.mesh \? "--mesh".*join_token == null \? local\.mesh/s)
    assert.match(read('variables'), /"mesh" \{[^}]*default += true/)
  }
})

skipIf(process.platform !== 'linux' && 'the service needs Linux', test)(
  "the service has NVIDIA's programs create the device files",
  () => {
    const [, command] = /^ExecStartPre=-\+(.*)$/m.exec(
      readFileSync('scripts/release/starling.service', 'utf8'),
    )!
    const root = mkdtempSync(join(tmpdir(), 'starling-nvidia-'))
    try {
      mkdirSync(join(root, 'dev'))
      writeFileSync(join(root, 'nvidia-smi'), '#!/bin/sh\n: >dev/nvidia0', { mode: 0o755 })
      writeFileSync(join(root, 'nvidia-modprobe'), '#!/bin/sh\n[ $1 = -u ] && : >dev/nvidia-uvm', {
        mode: 0o755,
      })
      execFileSync('sh', ['-c', command!], {
        cwd: root,
        env: { PATH: `${root}:${process.env.PATH}` },
      })
      assert.is(withGpus(new Map(), root).get('gpu')?.length, 1)
      assert.ok(readdirSync(join(root, 'dev')).includes('nvidia-uvm'))
    } finally {
      rmSync(root, { recursive: true })
    }
  },
)

test.run()
