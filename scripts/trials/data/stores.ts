/** Cassandra and ZooKeeper keep what they were told, and a server that replaces a lost one gets all of it. */
import assert from 'node:assert/strict'
import { type Bed, eventually, patience, type System } from './bed.ts'

const rows = 500

function cql(bed: Bed, statements: string): Promise<string> {
  const cqlsh = 'cqlsh --connect-timeout 60 --request-timeout 60'
  return bed.run('cassandra', cqlsh, `consistency quorum;\n${statements}\n`)
}

async function countRows(bed: Bed): Promise<number> {
  return Number(/^ +(\d+)$/m.exec(await cql(bed, 'select count(*) from shop.items;'))![1])
}

/** The last node leaves, and comes back to the volume that it had. */
async function leaveAndJoin(bed: Bed): Promise<void> {
  await assert.rejects(
    bed.say('package run cassandra 0 nodetool decommission'),
    /only the node of the last slot/,
  )
  await bed.say('package run cassandra 2 nodetool decommission --force')
  await bed.say(`scale cassandra 2 --wait ${patience}`)
  assert.match(await bed.say('package run cassandra backups'), /on 2 of 3 nodes/)
  await bed.say(`scale cassandra 3 --wait ${patience}`)
  assert.match(await bed.say('package run cassandra status'), /(^UN.*\n){3}/m)
  assert.equal(await countRows(bed), rows)
}

export const cassandra: System = {
  options: {
    heap: 512,
    disk: 1024,
    backupTo: 'http://hdfs:9870/webhdfs/v1/backups?user.name=root',
  },
  upgrade: '--set heap=544',
  async prepare(bed) {
    const statements = [
      "create keyspace shop with replication = {'class': 'NetworkTopologyStrategy', 'replication_factor': 3};",
      'create table shop.items (id int primary key);',
      'consistency all;',
      ...Array.from({ length: rows }, (_, i) => `insert into shop.items (id) values (${i});`),
    ]
    await cql(bed, statements.join('\n'))
  },
  duringLoss: async (bed) => async () => {
    // Reads time out until the others have noticed the death.
    await eventually(
      () =>
        countRows(bed).then(
          () => true,
          () => false,
        ),
      'two nodes answer',
    )
    assert.equal(await countRows(bed), rows)
  },
  /** A query would find the rows on the other two, so the new node is asked what it has itself. */
  async afterReplacement(bed, added) {
    const nodetool = `package run cassandra ${await bed.slotOn(added, 'cassandra')} nodetool`
    assert.deepEqual((await bed.say(`${nodetool} status`)).match(/^[UD][NJLM]/gm), [
      'UN',
      'UN',
      'UN',
    ])
    assert.match(
      await bed.say(`${nodetool} tablestats shop.items`),
      new RegExp(`partitions.*: ${rows}\n`),
    )
  },
  async afterUpgrade(bed) {
    assert.equal(await countRows(bed), rows)
    await bed.say(`dispatch cassandra-repair --wait ${patience}`)
    await bed.say(`dispatch cassandra-backup --wait ${patience}`)
    await cql(bed, 'drop keyspace shop;')
    const name = (await bed.run('cassandra', 'backups')).match(/^\w+/gm)!.at(-1)
    await bed.run('hdfs', `dfs -cat /backups/${name}.tar > backup.tar`)
    await bed.run('cassandra', 'restore @backup.tar shop')
    assert.equal(await countRows(bed), rows)
    await leaveAndJoin(bed)
  },
}

export const zookeeper: System = {
  options: { heap: 64, disk: 512 },
  upgrade: '--set heap=72',
  prepare: (bed) => bed.run('zookeeper', 'cli create /before'),
  duringLoss: async (bed) => async () => {
    const create = () => bed.run('zookeeper', 'cli create /during')
    await eventually(
      () =>
        create().then(
          () => true,
          (error) => /already exists/.test(error.message),
        ),
      'two servers take a write',
    )
  },
  /** A server answers reads from its own data. */
  async afterReplacement(bed, added) {
    const slot = await bed.slotOn(added, 'zookeeper')
    assert.match(await bed.say(`package run zookeeper ${slot} cli ls /`), /before, during/)
  },
  async afterUpgrade(bed) {
    await bed.run('zookeeper', 'cli create /after')
    assert.match(await bed.run('zookeeper', 'cli ls /'), /after, before, during/)
  },
}
