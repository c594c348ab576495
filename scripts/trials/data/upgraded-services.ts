/** What upgrade.ts has to know of each service. */

import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Values } from '../../../node/features/packages/values.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { outputOf } from '../../testbed/exec.ts'
import type { Bed } from './bed.ts'

export interface UpgradedService {
  readonly options: Values
  readonly versions: readonly [from: string, to: string]
  /** The package of PyPI that the client needs. */
  readonly library?: string
  client?(bed: Bed): Promise<string[]>
  /**
   * No session outlasts the restart of its server, so the client fails one write. A second client tests its connection
   * before each write, as a pool does, and must fail none.
   */
  readonly endsSessions?: boolean
  /** What the service reports while the third machine is dead. */
  readonly alert?: RegExp
  /** Throws unless the service itself reports the new version, and the zones. */
  checkUpgraded(bed: Bed): Promise<void>
}

const secured = { auth: true, tls: 'tls', rackLabel: 'zone', disk: 1024 }

const kafka: UpgradedService = {
  options: { ...secured, tlsDomain: 'data.test' },
  versions: ['4.3.2', '4.4.0'],
  library: 'kafka-python==3.0.13',
  alert: /under-replicated partitions: \d+, brokers down/,
  async checkUpgraded(bed) {
    assert.match(
      await bed.run('kafka', 'features upgrade --release-version 4.4'),
      /metadata.version was upgraded/,
    )
    const tool = 'java org.apache.kafka.tools.BrokerApiVersionsCommand'
    const brokers = await bed.run('kafka', `${tool} --command-config client.properties`)
    assert.deepEqual(brokers.match(/(?<=rack: )\w+/g)?.sort(), ['a', 'b', 'c'])
  },
}

const cassandra: UpgradedService = {
  options: { ...secured, heap: 512, java: frugalJava },
  versions: ['5.0.8', '5.0.9'],
  library: 'cassandra-driver==3.30.1',
  alert: /nodes down/,
  async checkUpgraded(bed) {
    const peers = await bed.run(
      'cassandra',
      "cqlsh -e 'select rack, release_version from system.peers_v2'",
    )
    assert.deepEqual(peers.match(/\w+(?= \| +5\.0\.9)/g)?.sort(), ['b', 'c'])
    await bed.say('dispatch cassandra-backup --wait')
    const [backup] = /\d{8}T\d{6}Z/.exec(await bed.run('cassandra', 'backups'))!
    await bed.run('cassandra', `restore ${backup}`)
  },
}

const hdfs: UpgradedService = {
  options: { disk: 2048, index: 512, heap: 192, java: frugalJava, rackLabel: 'zone' },
  versions: ['3.4.2', '3.5.0'],
  alert: /under-replicated blocks: \d+, dead DataNodes/,
  async client(bed) {
    const { directory } = bed.cluster
    const [jar] = globSync(`${bed.first.data}/**/jars/hadoop-client-api-*.jar`)
    // The client of the old version does not run on Java 24 or later, so it uses the package's Java.
    await outputOf(['cp', '-rL', dirname(jar!), join(dirname(jar!), '../lib'), directory])
    bed.write('hdfs-site.xml', await bed.run('hdfs', 'config'))
    const java = [
      `${directory}/lib/jvm/bin/java`,
      ...frugalJava.split(' '),
      '-cp',
      `${directory}/jars/*`,
    ]
    return [...java, join(import.meta.dirname, 'Writer.java'), `${directory}/hdfs-site.xml`]
  },
  async checkUpgraded(bed) {
    const topology = await bed.run('hdfs', 'dfsadmin -printTopology')
    assert.deepEqual(topology.match(/(?<=Rack: \/)\S+/g)?.sort(), ['a', 'b', 'c'])
    const url = 'http://hdfs:9870/jmx?qry=Hadoop:service=NameNode,name=NameNodeInfo'
    const [info] = JSON.parse(await bed.say(`exec hdfs --task name -- curl -sS '${url}'`)).beans
    assert.deepEqual(
      [info.SoftwareVersion, info.DistinctVersions],
      ['3.5.0', [{ key: '3.5.0', value: 3 }]],
    )
  },
}

const postgres: UpgradedService = {
  options: { disk: 512, replicas: 2 },
  versions: ['18.4', '18.6'],
  library: 'psycopg[binary]==3.3.11',
  endsSessions: true,
  alert: /instance \d is down/,
  async checkUpgraded(bed) {
    assert.match(await bed.run('postgres', 'status'), /PostgreSQL 18\.6/)
  },
}

export const upgradedServices = { kafka, cassandra, hdfs, postgres }
