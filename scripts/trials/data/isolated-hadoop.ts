/** HDFS and YARN run in an isolated folder, and a MapReduce job survives the death of a worker's machine. */

import assert from 'node:assert/strict'
import { keepDownloads } from '../../cluster/downloads.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { step } from '../compose/bed.ts'
import { type Bed, eventually, hasProcess, patience } from './bed.ts'
import { kill } from './steps.ts'
import { installWith, withZonedBed } from './zoned-bed.ts'

const small = { heap: 192, java: frugalJava }

export async function tryIsolatedHadoop(): Promise<boolean> {
  for (const name of ['hdfs', 'yarn']) await keepDownloads(name)
  return await withZonedBed(async (bed) => {
    await bed.say('isolate data --allow reports')
    await step('install HDFS', () =>
      installWith(bed, 'hdfs --as data/hdfs', {
        ...small,
        disk: 2048,
        index: 512,
        rackLabel: 'zone',
      }),
    )
    await bed.say('package run data/hdfs dfs -put - /in.txt', 'one two two\n'.repeat(1000))
    await step('the named folder can read', () => readFrom(bed, 'reports'))
    await step('another folder cannot', () =>
      assert.rejects(readFrom(bed, 'other'), /ended with (7|28):/),
    )
    // The victim gets only a NodeManager.
    await bed.say('cordon n3')
    await step('install YARN', () =>
      installWith(bed, 'yarn --as data/yarn', { ...small, nodes: 2, memory: 512, cores: 1 }),
    )
    await bed.say('uncordon n3')
    await bed.say(`scale data/yarn-nodes 3 --wait ${patience}`)
    await step("a job survives the death of a worker's machine", () =>
      Promise.all([count(bed), killWorker(bed)]),
    )
    return true
  })
}

function readFrom(bed: Bed, folder: string): Promise<string> {
  const command = ['curl', '-fsSL', '-m', '15', 'http://hdfs.data:9870/webhdfs/v1/in.txt?op=OPEN']
  const tasks = [{ name: 'main', process: { command, ownAddress: true } }]
  const job = { id: `${folder}/reader`, type: 'batch', restart: { attempts: 0 }, tasks }
  return bed.say('run - --wait', JSON.stringify(job))
}

async function count(bed: Bed): Promise<void> {
  const parts = '-D mapreduce.input.fileinputformat.split.maxsize=4000'
  await bed.say(`package run data/yarn wordcount ${parts} /in.txt /counts`)
  assert.equal(
    await bed.say("package run data/hdfs dfs -cat '/counts/part-*'"),
    'one\t1000\ntwo\t2000\n',
  )
}

async function killWorker(bed: Bed): Promise<void> {
  const victim = bed.cluster.agents[2]!
  await eventually(() => hasProcess(victim, /YarnChild|MRAppMaster/), 'the worker runs a task')
  await kill(bed, victim)
}
