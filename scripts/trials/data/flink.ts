/** A job of Flink writes numbers into HDFS, each exactly once, whatever happens to its machines. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type Bed, eventually, type System } from './bed.ts'
import { assertCounts } from './words.ts'

/** The files are complete up to the last checkpoint. Returns how many numbers they have. */
async function countNumbers(bed: Bed): Promise<number> {
  const written = await bed.run('hdfs', "dfs -cat '/numbers/part-*'").catch(() => '')
  const numbers = (written.match(/\d+/g) ?? []).map(Number).sort((a, b) => a - b)
  const wrong = numbers.findIndex((number, i) => number !== i + 1)
  assert.equal(wrong, -1, `the numbers go on with ${numbers[wrong]} after ${wrong}`)
  return numbers.length
}

async function goesOn(bed: Bed): Promise<void> {
  const before = await countNumbers(bed)
  await eventually(async () => (await countNumbers(bed)) > before, 'Flink writes more')
}

const wordCount = `set 'execution.runtime-mode' = 'batch';
set 'table.dml-sync' = 'true';
create table lines (line string)
  with ('connector' = 'filesystem', 'path' = 'hdfs://hdfs/words.txt', 'format' = 'raw');
create table counts (word string, n bigint)
  with ('connector' = 'filesystem', 'path' = 'hdfs://hdfs/flink-1', 'format' = 'csv');
insert into counts
  select word, count(*) from lines, unnest(split(line, ' ')) as words (word) where word <> '' group by word;
`

export const flink: System = {
  options: {
    ...{ workers: 2, memory: 1280, manager: 768, client: 384 },
    ...{ checkpoints: 20, hdfs: 'hdfs', zookeeper: 'zookeeper' },
  },
  upgrade: '--set memory=1344',
  masterOn: 2,
  async prepare(bed) {
    bed.write('Numbers.java', readFileSync(new URL('./Numbers.java', import.meta.url)))
    await bed.say('package run flink submit --detached @Numbers.java hdfs://hdfs/numbers')
    await goesOn(bed)
  },
  duringOutage: async (bed) => () => goesOn(bed),
  /** The victim has the job manager. */
  duringLoss: async (bed) => () => goesOn(bed),
  async afterUpgrade(bed) {
    await goesOn(bed)
    const [job] = /[0-9a-f]{32}/.exec(await bed.say('package run flink list --running'))!
    assert.match(await bed.say(`package run flink stop ${job}`), /savepoints\/savepoint-/)
    await countNumbers(bed)
    bed.write('words.sql', wordCount)
    await bed.say('package run flink sql -f @words.sql')
    assertCounts(await bed.run('hdfs', "dfs -cat '/flink-1/part-*'"))
    bed.write('wrong.sql', 'select nonsense;\n')
    await assert.rejects(
      bed.say('package run flink sql -f @wrong.sql'),
      /ended with 1.*'nonsense' not found/s,
    )
  },
}
