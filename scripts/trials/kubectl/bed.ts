/** Agents that share a Docker engine with stand-in images, and a shell in which `kubectl` talks to them. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { type LocalAgent, LocalCluster } from '../../cluster/cluster.ts'
import { exec } from '../../testbed/exec.ts'
import type { EngineBed } from '../../testbed/inside-engine.ts'

/** It serves its own name at port 80 if that is free, counts in its log, and repeats what it is told. */
const standIn = `trap 'exit 0' TERM
hostname > /www/index.html; httpd -p 80 -h /www
exec 3<&0; cat <&3 &
for i in $(seq 10); do echo "line $i of $(hostname)"; done
while :; do sleep 1 & wait $!; i=$((i + 1)); echo "line $i of $(hostname)"; done`

export async function makeImages(
  { docker, image }: EngineBed,
  names: readonly string[],
): Promise<void> {
  const made = await docker.createContainer({ Image: image, Cmd: ['sh', '-c', standIn] })
  for (const name of names) {
    const [repo, tag = 'latest'] = name.split(':')
    await made.commit({ repo, tag })
  }
  await made.remove()
}

/** `soon PATTERN COMMAND` repeats a command until it prints that, and `not COMMAND` expects it to fail. */
const words = `k() { "$K" "$@"; }
starling() { "$S" "$@"; }
not() { if "$@"; then echo "this has not failed: $*"; return 1; fi; }
soon() {
  local pattern=$1 told; shift
  while told=$("$@" 2>&1) || true; ! grep -qE -- "$pattern" <<<"$told"; do
    if [ $SECONDS -gt 90 ]; then echo "never $pattern, but: $told"; return 1; fi
    sleep 0.5
  done
  echo "$told"
}`

export interface Outcome {
  readonly code: number
  readonly text: string
}

export class KubectlBed {
  readonly cluster: LocalCluster
  readonly #kubectl: string

  constructor(cluster: LocalCluster, kubectl: string) {
    this.cluster = cluster
    this.#kubectl = kubectl
  }

  static async start(kubectl: string, agents: number): Promise<KubectlBed> {
    return new KubectlBed(await LocalCluster.start({ agents, runtime: 'docker' }), kubectl)
  }

  /**
   * In the script, `k` is kubectl and `starling` is our own program. Both talk to this server. It ends at a failure.
   */
  async run(script: string, server: LocalAgent, namespace: string): Promise<Outcome> {
    const { directory } = this.cluster
    const config = join(directory, `kubeconfig-${new URL(server.api).port}`)
    const context = { name: 'trial', context: { cluster: 'trial', namespace } }
    const clusters = [{ name: 'trial', cluster: { server: server.api } }]
    writeFileSync(
      config,
      JSON.stringify({ clusters, contexts: [context], 'current-context': 'trial' }),
    )
    const own = {
      KUBECONFIG: config,
      HOME: directory,
      K: this.#kubectl,
      S: program,
      STARLING_API: server.api,
    }
    const whole = `exec 2>&1; set -e\n${words}\n${script}`
    const options = {
      cwd: directory,
      env: { ...process.env, ...own },
      timeout: 180_000,
    }
    const { code, out } = await exec(['bash', '-c', whole], options)
    return { code: code ?? -1, text: out }
  }
}
