/** Attacks with the documents of doors, into which the core does not look. */
import { setTimeout as sleep } from 'node:timers/promises'
import { constants, deflateRawSync } from 'node:zlib'
import { kinds } from '../../../protocol/records/kinds.ts'
import { type Attack, type Attacker, times } from './attacker.ts'

const plurals = ['configmaps', 'services', 'ingresses', 'pods', 'rolebindings']
const packedNames = (id: string) => [
  ...plurals.map((plural) => `k8s:${plural}:default:${id}`),
  ...['app', 'pod', 'group', 'metronome', 'chronos'].map((shelf) => `dcos:${shelf}:${id}`),
]
const mesosNames = (id: string) =>
  ['framework', 'task', 'report', 'executor', 'operation', 'reservation'].map(
    (kind) => `mesos:${kind}:${id}:a`,
  )
const lists = [
  ...['/api/v1/configmaps', '/api/v1/services', '/api/v1/pods', '/apis/apps/v1/deployments'],
  ...['/v1/routes', '/v2/apps', '/v2/groups', '/v2/deployments', '/mesos/state'],
]

async function write(
  a: Attacker,
  documents: readonly (readonly [string, string])[],
): Promise<void> {
  for (const [name, text] of documents)
    await a.send({
      type: 'replicate',
      id: 1,
      records: [a.record(kinds.document.key(name), { text })],
    })
  await a.isThrough()
}

/** An agent looks at the frameworks of Mesos each second, with no sign of it. So the lists are asked for a while. */
async function requireLists(a: Attacker): Promise<void> {
  for (let round = 0; round < 4; round++, await sleep(750))
    for (const path of lists) {
      const answer = await a.victim.request('GET', path)
      if (!answer.ok) throw new Error(`${path} answers ${answer.status}: ${await answer.text()}`)
    }
}

/** Blocks of deflate that end at a byte can be repeated. Each of these has 1 MiB in 1 KiB. */
function bombOf(mebibytes: number): string {
  const block = deflateRawSync(Buffer.alloc(2 ** 20, ' '), { finishFlush: constants.Z_FULL_FLUSH })
  return Buffer.concat([...times(mebibytes, () => block), deflateRawSync('1')]).toString('base64')
}

export const documentAttacks: readonly Attack[] = [
  {
    name: 'nonsense in the documents of Kubernetes, Marathon and Mesos',
    leavesTraces: true,
    async run(a) {
      const member = (await a.victim.get<{ self: string }>('/v1/cluster')).self
      const texts = ['', '{', 'null', '1', '[]', '{}', '{"object":{}}', JSON.stringify({ member })]
      const documents = texts.flatMap((text, i) => [
        ...mesosNames(`a${i}`).map((name) => [name, text] as const),
        ...packedNames(`a${i}`).map((name) => [name, text] as const),
        ...packedNames(`b${i}`).map(
          (name) => [name, deflateRawSync(text).toString('base64')] as const,
        ),
      ])
      await write(a, [...documents, ['steady', '{'], ['mesos:used', '{}']])
      await requireLists(a)
      const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a0' } }
      const mended = await a.victim.request('POST', '/api/v1/namespaces/default/configmaps', map)
      if (!mended.ok) throw new Error(`nothing takes a document's place: ${await mended.text()}`)
    },
  },
  {
    name: 'a zip bomb of 3 GiB as an object of Kubernetes, and ten of 40 MiB',
    leavesTraces: true,
    async run(a) {
      const parts = bombOf(3072).match(/.{1,45000}/g)!
      await write(a, [
        ...parts.map((part, i) => [`k8s-part:a:${i}`, part] as const),
        ['k8s:configmaps:default:large', `parts a ${parts.length}`],
        ...packedNames('a').map((name) => [name, bombOf(40)] as const),
      ])
      await requireLists(a)
    },
  },
]
