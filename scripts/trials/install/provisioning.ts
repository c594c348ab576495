/** Ansible and cloud-init each make a cluster with the mesh, from two machines that lack its packages. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { outputOf } from '../../testbed/exec.ts'
import { files, machineScript, shell, withMachines, withNetwork } from './bed.ts'

const deploy = join(root, 'scripts/deploy')

/** Ansible reaches the containers by a script that takes the place of ssh. */
export function tryAnsible(): Promise<void> {
  const play = (directory: string): void => {
    const script = `
      printf '#!/bin/bash\\nexec ${machineScript} enter "${directory}/\${@: -2:1}" sh -c "\${@: -1}"\\n' >ssh
      chmod +x ssh
      export ANSIBLE_SSH_EXECUTABLE=$PWD/ssh ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_SSH_USETTY=false
      printf '[starling]\\nm1\\nm2\\n' >inventory
      play() {
        ansible-playbook -i inventory ${deploy}/ansible/playbook.yaml \\
          -e starling_release=/trial/0.0.1 -e starling_member=m1 -e ansible_become=false | tee log
      }
      play
      play
      test "$(grep -c changed=0 log)" = 2`
    shell(script, directory)
    checkMesh(join(directory, 'm1'))
  }
  return withMachines(2, play, 'cloud')
}

/** It passes those options of the Terraform examples that need no cloud. A third host serves the release. */
export function tryCloudInit(): Promise<void> {
  return withNetwork(3, async ({ bed, boot }) => {
    bed.spawnOn(2, ['python3', '-m', 'http.server', '--directory', files, '80'])
    const bootWith = async (options: string): Promise<string> => {
      const machine = await boot('cloud', (path) => writeUserData(path, options))
      shell(`${machineScript} enter ${machine} bash /trial/stories.sh cloud_init`)
      return machine
    }
    const first = await bootWith('--mesh')
    const invite = [machineScript, 'enter', first, 'starling', 'join-command', '--json']
    const { token } = JSON.parse(await outputOf(invite)) as { token: string }
    await bootWith(`--join 10.66.0.1:4601 --join-token ${token}`)
    checkMesh(first)
  })
}

function writeUserData(machine: string, options: string): void {
  const seed = join(machine, 'var/lib/cloud/seed/nocloud')
  const userData = readFileSync(join(deploy, 'cloud-init.yaml'), 'utf8')
    .replace(/\$\{release\}/g, 'http://10.66.0.3/0.0.1')
    .replace(/\$\{options\}/g, `--listen 0.0.0.0:4601 ${options}`)
  mkdirSync(seed, { recursive: true })
  writeFileSync(join(seed, 'user-data'), userData)
  writeFileSync(join(seed, 'meta-data'), 'instance-id: trial\n')
  rmSync(join(machine, 'etc/cloud/cloud-init.disabled'))
}

function checkMesh(first: string): void {
  shell(`${machineScript} enter ${first} bash /trial/stories.sh provisioned`)
}
