/** HDFS keeps a large text, and Spark and YARN count its words. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Service } from '../../../node/api/services.ts'
import { type Bed, eventually, hasProcess, mounts, patience, type System } from './bed.ts'
import { assertCounts, words } from './words.ts'

async function activeMachine({ first, cluster }: Bed) {
  const { endpoints } = await first.get<Service>('/v1/services/hdfs')
  const active = endpoints.find(({ healthy }) => healthy)
  return cluster.agents.find(({ name }) => name === active?.node)
}

/** The job gets the file as an artifact, by the name of WebHDFS, and from the mount. */
const reader = `id: reader
type: batch
tasks:
  - name: main
    artifacts: [{ source: 'hdfs://hdfs/interrupted.txt' }]
    process:
      command:
        - sh
        - -c
        - |
          sha256sum interrupted.txt
          curl -sSL "http://hdfs:9870/webhdfs/v1/interrupted.txt?op=OPEN" | sha256sum
          sha256sum < "${mounts}/$STARLING_NODE/interrupted.txt"
`

export const hdfs: System = {
  options: { disk: 2048, index: 512, heap: 192, mount: `${mounts}/{starling.node}` },
  upgrade: '--set heap=200 --set disk=2100',
  async prepare(bed) {
    bed.write('words.txt', words().content)
    bed.write('a name [with] 100% signs', '')
    await bed.run('hdfs', "dfs -put @words.txt '@a name [with] 100% signs' /")
  },
  async duringOutage(bed, victim) {
    const active = (await activeMachine(bed))!
    const [from, to] = [await bed.slotOn(active, 'hdfs'), await bed.slotOn(victim, 'hdfs')]
    if (from !== to) await bed.run('hdfs', `haadmin -failover ${from} ${to}`)
    await eventually(async () => (await activeMachine(bed)) === victim, 'the victim is active')
    const { content, sha256 } = words()
    const killed = Promise.withResolvers<void>()
    async function* halves() {
      yield content.subarray(0, content.length / 2)
      await killed.promise
      yield content.subarray(content.length / 2)
    }
    // With small blocks the writer has to ask the next name node for further ones.
    const put = bed.run('hdfs', 'dfs -D dfs.blocksize=32m -put -d - /interrupted.txt', halves())
    const size = () => bed.run('hdfs', 'dfs -stat %b /interrupted.txt').then(Number, () => 0)
    await Promise.race([put, eventually(async () => (await size()) > 0, 'a block is written')])
    return async () => {
      killed.resolve()
      await put
      assert.equal(await bed.run('hdfs', 'dfs -cat /interrupted.txt | sha256sum'), `${sha256}  -\n`)
    }
  },
  async afterUpgrade(bed) {
    bed.write('reader.yaml', reader)
    await bed.say('lock reader.yaml')
    await bed.say(`run reader.yaml --wait ${patience}`)
    const { sha256 } = words()
    assert.deepEqual((await bed.say('logs reader')).match(/\w{64}/g), [sha256, sha256, sha256])
    await bed.say('stop reader')
  },
}

async function assertCountsIn(bed: Bed, directory: string): Promise<void> {
  assertCounts(await bed.run('hdfs', `dfs -cat ${directory}/_SUCCESS '${directory}/part-*'`))
}

/** Fails if the work ends first, because nothing would be interrupted then. */
async function underWay(work: Promise<unknown>, isUnderWay: () => boolean): Promise<void> {
  const ended = work.then(() => assert.fail('the work ended before the victim had a part of it'))
  do await Promise.race([ended, sleep(500)])
  while (!isUnderWay())
}

/** It runs the program of the manual. */
function countOnSpark(bed: Bed, directory: string): Promise<string> {
  const page = new URL('../../../docs/guides/data-services.md', import.meta.url)
  const manual = readFileSync(page, 'utf8')
  bed.write('words.py', /```python\n(.*?)```/s.exec(manual)![1]!)
  const parts = '--conf spark.sql.files.maxPartitionBytes=12m'
  return bed.run(
    'spark',
    `submit ${parts} @words.py hdfs://hdfs/interrupted.txt hdfs://hdfs${directory}`,
  )
}

export const spark: System = {
  options: { memory: 512, driver: 512, disk: 256, hdfs: 'hdfs' },
  upgrade: '--set memory=544',
  masterOn: 0,
  async duringLoss(bed, victim) {
    const counted = countOnSpark(bed, '/spark-1')
    await underWay(counted, () => hasProcess(victim, /pyspark\.daemon/))
    return () => counted.then(() => assertCountsIn(bed, '/spark-1'))
  },
  async afterUpgrade(bed) {
    await countOnSpark(bed, '/spark-2')
    await assertCountsIn(bed, '/spark-2')
    const history = await bed.say('exec web -- curl -sS http://spark:18080/api/v1/applications')
    assert.match(history, /"words"/)
  },
}

export const yarn: System = {
  options: { memory: 512, cores: 1, heap: 192 },
  upgrade: '--set heap=200',
  masterOn: 1,
  /** The victim has the resource manager and a container. It may have the client, too, so nobody waits for that. */
  async duringOutage(bed, victim) {
    const parts = '-D mapreduce.input.fileinputformat.split.maxsize=50000000'
    const client = bed.say(`package run yarn wordcount ${parts} /words.txt /yarn-1`)
    const isMapping = () => bed.cluster.agents.some((agent) => hasProcess(agent, /YarnChild/))
    await underWay(client, () => isMapping() && hasProcess(victim, /YarnChild|MRAppMaster/))
    return async () => {
      const list = 'exec web -- curl -sS -m 20 http://yarn-web:8088/ws/v1/cluster/apps'
      const state = () => bed.say(list).catch(() => '')
      await eventually(async () => /SUCCEEDED|FAILED|KILLED/.test(await state()), 'the count ends')
      await assertCountsIn(bed, '/yarn-1')
    }
  },
  async afterUpgrade(bed) {
    await bed.say('package run yarn wordcount /interrupted.txt /yarn-2')
    await assertCountsIn(bed, '/yarn-2')
  },
}
