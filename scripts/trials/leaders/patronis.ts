/**
 * Two Patronis whose lock is a ConfigMap. One leads while its PostgreSQL commits rows. The rows are sent through a Unix
 * socket, which no partition cuts.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { chownSync, closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { fromConda } from '../clients/bed.ts'
import { installPatroni } from '../clients/patroni.ts'
import { candidates, type LeaderBed, terminate } from './bed.ts'
import { type Pair, Terms } from './terms.ts'

/** PostgreSQL does not run as root. */
const nobody = 65534
const probeEveryMs = 250
const labels = { application: 'patroni', 'cluster-name': 'db' }

/** 20 s is the least `ttl`. A primary steps down within `loop_wait + 2 * retry_timeout`, so no overlap is allowed. */
const clusterSettings = {
  ttl: 20,
  loop_wait: 2,
  retry_timeout: 5,
  maximum_lag_on_failover: 2 ** 30,
  postgresql: {
    use_pg_rewind: true,
    parameters: { fsync: 'off', shared_buffers: '16MB', wal_retrieve_retry_interval: '1s' },
  },
}

export class Patronis implements Pair {
  readonly name = 'Patroni'
  readonly terms = new Terms()
  readonly leaseMs = clusterSettings.ttl * 1000
  readonly #postgres = fromConda('postgresql', '17.6')
  readonly #patroni = installPatroni()
  readonly #bed: LeaderBed
  readonly #children: ChildProcess[] = []
  #probes: Promise<void>[] = []
  #isStopped = false

  constructor(bed: LeaderBed) {
    this.#bed = bed
  }

  async start(): Promise<void> {
    const kubeconfigs = await this.#bed.kubeconfigs('patroni')
    for (const index of candidates) {
      // Patroni keeps the state of a member in the annotations of its pod. The pod does not have to run.
      await this.#bed.create('/api/v1/namespaces/default/pods', {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: `db-${index + 1}`, labels },
        spec: { containers: [{ name: 'main', image: 'patroni' }] },
      })
      this.#run(index, kubeconfigs[index]!)
    }
    this.#probes = candidates.map((index) => this.#probe(index))
  }

  async isSettled(): Promise<boolean> {
    const [leader, ...others] = this.terms.leaders
    if (leader === undefined || others.length > 0) return false
    return (
      (await this.#query(1 - leader, 'select status from pg_stat_wal_receiver')) === 'streaming'
    )
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#probes)
    await Promise.all(this.#children.map(terminate))
  }

  #home(index: number): string {
    return join(this.#bed.directory, `db-${index + 1}`)
  }

  #settings(index: number): object {
    const host = this.#bed.network.options.hostOf(index)
    return {
      scope: labels['cluster-name'],
      name: `db-${index + 1}`,
      kubernetes: { context: 'patroni', labels: { application: labels.application } },
      restapi: { listen: `${host}:8008`, connect_address: `${host}:8008` },
      bootstrap: { dcs: clusterSettings, initdb: ['data-checksums', 'no-sync'] },
      postgresql: {
        listen: `${host}:5432`,
        connect_address: `${host}:5432`,
        bin_dir: this.#postgres,
        data_dir: join(this.#home(index), 'data'),
        authentication: {
          superuser: { username: 'postgres' },
          replication: { username: 'replicator' },
        },
        basebackup: { checkpoint: 'fast' },
        parameters: { unix_socket_directories: this.#home(index), log_min_messages: 'log' },
        pg_hba: ['local all all trust', 'host all,replication all samenet trust'],
      },
    }
  }

  #run(index: number, kubeconfig: string): void {
    const home = this.#home(index)
    mkdirSync(home)
    chownSync(home, nobody, nobody)
    writeFileSync(join(home, 'patroni.yaml'), JSON.stringify(this.#settings(index)))
    const [enter, ...machine] = this.#bed.network.options.wrap(index)
    const user = [`--setuid=${nobody}`, `--setgid=${nobody}`]
    const log = openSync(join(this.#bed.logs, `patroni-${index + 1}.log`), 'a')
    const patroni = [this.#patroni.python, '-m', 'patroni', 'patroni.yaml']
    this.#children[index] = spawn(enter!, [...machine, ...user, ...patroni], {
      cwd: home,
      env: {
        PATH: '/usr/bin:/bin',
        HOME: home,
        PYTHONPATH: this.#patroni.modules,
        KUBECONFIG: kubeconfig,
      },
      stdio: ['ignore', log, log],
    })
    closeSync(log)
  }

  async #probe(index: number): Promise<void> {
    const insert = 'create table if not exists rows (n int); insert into rows values (1)'
    while (!this.#isStopped) {
      const from = performance.now()
      if ((await this.#query(index, insert)) === undefined) this.terms.end(index)
      else this.terms.leads(index, from, performance.now())
      await sleep(probeEveryMs)
    }
  }

  /** Returns undefined if the statement fails. */
  #query(index: number, sql: string): Promise<string | undefined> {
    const flags = ['-XAt', '--host', this.#home(index), '--username', 'postgres', '--command', sql]
    return promisify(execFile)(join(this.#postgres, 'psql'), flags, { timeout: 10_000 }).then(
      ({ stdout }) => stdout.trim(),
      () => undefined,
    )
  }
}
