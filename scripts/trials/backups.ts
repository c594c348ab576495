/** PostgreSQL is backed up while it takes writes. Its cluster is destroyed, and a new one is restored from S3. */
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { LocalCluster, until } from '../cluster/cluster.ts'
import { run } from '../testbed/client/command-line.ts'
import { S3Server, whyNoS3Server } from '../testbed/s3-server.ts'

const boundMs = 600_000
/** Each transaction adds 100 rows, so a consistent backup has a multiple of 100 without gaps. */
const writer = `do $$ begin for i in 1..60000 loop
  insert into rows select n from generate_series(i * 100 - 99, i * 100) n; commit; perform pg_sleep(0.01);
end loop; end $$`

export async function tryBackups(): Promise<boolean> {
  if (whyNoS3Server()) throw new Error(whyNoS3Server())
  const s3 = new S3Server()
  await s3.start()
  try {
    return (await destroyAndRestore(s3, 0)) && (await destroyAndRestore(s3, 1))
  } finally {
    await s3.stop()
  }
}

async function destroyAndRestore(s3: S3Server, replicas: number): Promise<boolean> {
  const place = `s3://acme/replicas-${replicas} --key ${join(s3.directory, 'backup.key')}`
  let cluster = await startCluster()
  const starling = async (words: string, input = ''): Promise<string> => {
    const { code, out, err } = await run(
      words,
      { STARLING_API: cluster.agents[0]!.api, ...s3.env },
      input,
    )
    if (code !== 0) throw new Error(`starling ${words} failed: ${out}${err}`)
    return out
  }
  const sql = (text: string): Promise<string> =>
    starling('package run postgres psql -- -At -v ON_ERROR_STOP=1', text)
  const count = (): Promise<number> => sql('select count(*) from rows').then(Number, () => 0)
  try {
    await starling(
      `install postgres --set replicas=${replicas} --set disk=1024 --wait --timeout 10m`,
    )
    await sql('create table rows (n int primary key)')
    const writing = sql(writer).catch(() => undefined)
    await until(async () => (await count()) >= 10_000, 'rows are written', boundMs, 1000)
    const before = await count()
    process.stdout.write(await starling(`backups set ${place} --wait`))
    const after = await count()
    await Promise.all(cluster.agents.map((agent) => agent.killMachine()))
    await Promise.all([cluster.stop(), writing])
    cluster = await startCluster()
    process.stdout.write(await starling(`restore ${place}`))
    await until(async () => (await count()) > 0, 'the database answers', boundMs, 2000)
    const [rows, highest] = [await count(), Number(await sql('select max(n) from rows'))]
    const streaming = "select count(*) from pg_stat_replication where state = 'streaming'"
    await until(
      async () => Number(await sql(streaming)) === replicas,
      'the replicas follow',
      boundMs,
      2000,
    )
    await sql('insert into rows values (0)')
    process.stdout.write(
      `${replicas} replicas: ${before} rows before the backup, ${after} after it, ${rows} restored\n`,
    )
    return rows >= before && rows === highest && rows % 100 === 0 && after > before
  } finally {
    await cluster.stop()
  }
}

async function startCluster(): Promise<LocalCluster> {
  const cluster = await LocalCluster.start({ agents: 3 })
  // PostgreSQL runs as another user.
  chmodSync(cluster.directory, 0o755)
  return cluster
}
