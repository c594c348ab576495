/** Kafka and Cassandra run in an isolated folder, where an instance listens on another address than its peers use. */

import assert from 'node:assert/strict'
import { keepDownloads } from '../../cluster/downloads.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { step } from '../compose/bed.ts'
import { type Bed, patience } from './bed.ts'
import { installWith, withZonedBed } from './zoned-bed.ts'

export async function tryIsolatedStores(): Promise<boolean> {
  for (const name of ['kafka', 'cassandra']) await keepDownloads(name)
  return await withZonedBed(async (bed) => {
    await bed.say('isolate data')
    await step('Kafka replicates', () => useKafka(bed))
    await bed.say('uninstall data/kafka')
    await step('Cassandra keeps its rows when it shrinks', () => useCassandra(bed))
    return true
  })
}

async function useKafka(bed: Bed): Promise<void> {
  const run = (words: string): Promise<string> => bed.say(`package run data/kafka ${words}`)
  await installWith(bed, 'kafka --as data/kafka', { disk: 1024 })
  await run('topics --create --topic trial')
  const producer = 'java org.apache.kafka.tools.VerifiableProducer --topic trial --max-messages 10'
  assert.match(await run(producer), /"acked":10/)
  assert.match(await run('topics --describe --topic trial'), /Isr: \d,\d,\d/)
}

async function useCassandra(bed: Bed): Promise<void> {
  const run = (cql: string): Promise<string> => bed.say('package run data/cassandra cqlsh', cql)
  const options = { nodes: 2, disk: 1024, heap: 512, java: frugalJava }
  await installWith(bed, 'cassandra --as data/cassandra', options)
  const rows = Array.from({ length: 20 }, (_, i) => `insert into trial.rows (id) values (${i});\n`)
  await run(`create keyspace trial with replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
    create table trial.rows (id int primary key);
    ${rows.join('')}`)
  await bed.say(`scale data/cassandra 1 --wait ${patience}`)
  assert.match(await run('select id from trial.rows;\n'), /\(20 rows\)/)
}
