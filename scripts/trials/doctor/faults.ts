/** The ways in which the cluster is broken, each with what the doctor has to say and how it is mended. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { version } from '../../../node/base/version.ts'
import type { DoctorBed } from './bed.ts'

type Mend = () => unknown

export interface Fault {
  readonly what: string
  readonly cause: string
  /** The doctor's advice has to match this. */
  readonly cure: RegExp
  /** The doctor is run on this machine. @default 1 */
  readonly on?: number
  /** A snapshot has to show the cause, too. */
  readonly isInSnapshot?: boolean
  readonly begin: (bed: DoctorBed) => Mend | Promise<Mend>
}

const firewall = (hook: 'input' | 'output', match: string) => (bed: DoctorBed) => {
  const rule = match.replace('AGENT', bed.patient.peer.split(':')[1]!)
  const chain = `add chain ip fault wall { type filter hook ${hook} priority -300; }`
  bed.sh(3, `nft 'add table ip fault; ${chain}; add rule ip fault wall ${rule} drop'`)
  return () => bed.sh(3, 'nft delete table ip fault')
}

const startedWith = (flags: (bed: DoctorBed) => string[]) => async (bed: DoctorBed) => {
  await bed.restart(...flags(bed))
  return () => bed.restart()
}

function resize({ patient }: DoctorBed, size: string): void {
  execFileSync('mount', ['-o', `remount,size=${size}`, patient.data])
}

function directory(bed: DoctorBed, name: string): string {
  mkdirSync(bed.file(name), { mode: 0o700 })
  return bed.file(name)
}

const opening = 'tcp flags == syn'

const ofNetwork: readonly Fault[] = [
  {
    ...{ what: "a firewall closes the agent's port", cause: 'port-closed' },
    cure: /reach 10\.66\.0\.3:\d+ by TCP/,
    begin: firewall('input', `tcp dport AGENT ${opening}`),
  },
  {
    ...{ what: 'a firewall keeps one machine out, in one direction', cause: 'partly-reachable' },
    cure: /firewalls between them.*10\.66\.0\.3/,
    begin: firewall('input', `ip saddr 10.66.0.2 ${opening}`),
  },
  {
    ...{ what: 'a firewall closes the ports of tasks', cause: 'task-ports-closed' },
    cure: /20000 to 29999/,
    begin: firewall('input', 'tcp dport != AGENT tcp dport 20000-29999'),
  },
  {
    ...{ what: 'a firewall drops the range of services', cause: 'service-addresses-blocked' },
    cure: /ip route get 10\.96\.0\.10/,
    begin: firewall('output', 'ip daddr 10.96.0.0/12'),
  },
  {
    ...{ what: "a firewall drops queries to the cluster's DNS", cause: 'dns-blocked' },
    cure: /UDP to port 53/,
    begin: firewall('output', 'ip daddr 10.96.0.10 udp dport 53'),
  },
  {
    ...{ what: "the machine's DNS server is out of reach", cause: 'dns-upstream' },
    cure: /resolv\.conf/,
    begin: firewall('output', 'ip daddr 10.66.0.1 udp dport 53'),
  },
  {
    ...{ what: 'outgoing connections take the ports of tasks', cause: 'ports-overlap' },
    cure: /20000-29999 to its sysctl/,
    begin(bed) {
      const set = (range: string) =>
        bed.sh(3, `echo ${range} >/proc/sys/net/ipv4/ip_local_port_range`)
      set('1024 65535')
      return () => set('32768 60999')
    },
  },
  {
    ...{ what: 'a machine is cut off', cause: 'machine-silent', cure: /Switch it on/ },
    begin({ network }) {
      network.part(3)
      return () => network.heal()
    },
  },
]

const ofMachine: readonly Fault[] = [
  {
    ...{ what: 'a clock is five minutes ahead', cause: 'clock', cure: /set-ntp/ },
    isInSnapshot: true,
    begin(bed) {
      writeFileSync(bed.file('clock'), '300000', { flag: 'r+' })
      return () => writeFileSync(bed.file('clock'), '000000', { flag: 'r+' })
    },
  },
  {
    what: 'a disk is nearly full',
    cause: 'disk-low',
    cure: /Free space/,
    isInSnapshot: true,
    begin(bed) {
      resize(bed, '512m')
      return () => resize(bed, '8g')
    },
  },
  {
    what: 'a disk refuses writes',
    cause: 'disk-full',
    cure: /Free space/,
    async begin(bed) {
      resize(bed, '16m')
      bed.sh(3, `cat /dev/zero >${bed.data}/filler 2>/dev/null || true`)
      await bed.starling(1, `vars set long=${'x'.repeat(8000)}`)
      return () => {
        bed.sh(3, `rm ${bed.data}/filler`)
        resize(bed, '8g')
      }
    },
  },
  {
    ...{ what: 'all nodes are cordoned', cause: 'all-cordoned', cure: /starling uncordon/ },
    isInSnapshot: true,
    async begin(bed) {
      const all = (verb: string) =>
        Promise.all([1, 2, 3].map((i) => bed.starling(1, `${verb} n${i}`)))
      await all('cordon')
      return () => all('uncordon')
    },
  },
  ...[
    { what: 'an agent is frozen', cause: 'agent-silent', cure: /restart the agent/ },
    {
      what: 'the agent that is asked is frozen',
      cause: 'agent-hangs',
      cure: /kill and restart the/,
      on: 3,
    },
  ].map((fault) => ({
    ...fault,
    begin({ patient }: DoctorBed) {
      patient.child!.kill('SIGSTOP')
      return () => patient.child!.kill('SIGCONT')
    },
  })),
  ...[
    { what: 'an agent was killed', cause: 'agent-ended', cure: /Start its agent/ },
    { what: 'the agent that is asked was killed', cause: 'no-agent', cure: /start the/, on: 3 },
  ].map((fault) => ({
    ...fault,
    async begin(bed: DoctorBed) {
      await bed.patient.kill()
      return () => bed.restart()
    },
  })),
  {
    ...{ what: "another program has the agent's port", cause: 'address-in-use', on: 3 },
    cure: /choose another address with --listen/,
    async begin(bed) {
      await bed.patient.terminate()
      const port = bed.patient.peer.split(':')[1]
      const squatter = bed.background(3, `require('net').createServer().listen(${port})`)
      bed.sh(3, `until ss -Hltn sport = ${port} | grep -q .; do sleep 0.1; done`)
      await bed.restart()
      return async () => {
        squatter.kill()
        await once(squatter, 'exit')
        await bed.restart()
      }
    },
  },
]

const ofSettings: readonly Fault[] = [
  {
    ...{ what: 'the engine does not run', cause: 'engine-dead', cure: /systemctl restart docker/ },
    isInSnapshot: true,
    begin: startedWith(() => ['--runtime', 'docker']),
  },
  {
    ...{ what: 'an agent has another version', cause: 'versions', cure: /starling upgrade/ },
    isInSnapshot: true,
    begin(bed) {
      const file = bed.file('package.json')
      const right = readFileSync(file, 'utf8')
      const restartWith = (content: string) => {
        writeFileSync(file, content)
        return bed.restart()
      }
      const older = right.replace(`"version": "${version}"`, '"version": "0.0.1"')
      return restartWith(older).then(() => () => restartWith(right))
    },
  },
  {
    ...{ what: 'two nodes have one name', cause: 'same-name', cure: /--name/, isInSnapshot: true },
    begin: startedWith(() => ['--name', 'n2']),
  },
  {
    ...{ what: 'a node advertises a wrong address', cause: 'wrong-address', cure: /--advertise/ },
    begin: startedWith(() => ['--advertise', '10.66.0.99']),
  },
  {
    ...{ what: 'a node has another range for services', cause: 'service-ranges' },
    ...{ cure: /--service-cidr/, isInSnapshot: true },
    begin: startedWith(() => ['--service-cidr', '100.64.0.0/12']),
  },
  {
    ...{ what: 'a node has other timing', cause: 'protocol-settings', cure: /under `protocol:`/ },
    begin: startedWith((bed) => {
      writeFileSync(bed.file('slow.yaml'), 'protocol: { suspicionMaxMs: 20000 }')
      return ['--config', bed.file('slow.yaml')]
    }),
  },
]

const ofIdentity: readonly Fault[] = [
  {
    ...{ what: 'a machine is a clone of another', cause: 'identity-in-use', on: 3 },
    cure: /remove \S+identity\.key/,
    begin: startedWith((bed) => {
      const clone = directory(bed, 'clone')
      copyFileSync(join(bed.file('n2'), 'identity.key'), join(clone, 'identity.key'))
      return ['--data', clone]
    }),
  },
  {
    ...{ what: 'a new machine has the key and no certificate', cause: 'no-certificate', on: 3 },
    cure: /--join-token/,
    begin: startedWith((bed) => ['--data', directory(bed, 'uncertified')]),
  },
  {
    ...{ what: "a new machine has another cluster's key", cause: 'cannot-join', on: 3 },
    cure: /with that agent's key file/,
    async begin(bed) {
      const key = bed.file('other.key')
      await bed.starling(3, `init ${key}`)
      return await startedWith(() => ['--data', directory(bed, 'foreign'), '--key', key])(bed)
    },
  },
  {
    ...{ what: 'a machine has lost its data directory', cause: 'new-identity' },
    cure: /starling nodes forget \w+/,
    isInSnapshot: true,
    async begin(bed) {
      await bed.starling(1, 'nodes unlock')
      await bed.patient.kill()
      await bed.restart('--data', directory(bed, 'empty'))
      return async () => {
        await bed.restart()
        await bed.starling(1, 'nodes lock')
      }
    },
  },
  {
    ...{ what: 'the cluster is unlocked', cause: 'unlocked', cure: /starling nodes lock/ },
    isInSnapshot: true,
    async begin(bed) {
      await bed.starling(1, 'nodes unlock')
      return () => bed.starling(1, 'nodes lock')
    },
  },
]

export const faults: readonly Fault[] = [...ofNetwork, ...ofMachine, ...ofSettings, ...ofIdentity]
