/**
 * The jobs of a soak that have something to lose: PostgreSQL with a volume, a singleton, and a schedule. Their tasks
 * note what they do in a directory that no fault strikes, and the checks read that.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Run } from '../../node/api/batches.ts'
import type { LocalAgent } from '../cluster/cluster.ts'
import type { Bed } from './bed.ts'

export const statefulPrefix = 'stateful-'
const scheduleId = `${statefulPrefix}schedule`
const postgresRoot = '/usr/lib/postgresql'

/**
 * Inserts five rows a second, and notes each one that the server has acknowledged. The volume waits for its node, so
 * its job allows no loss at all. Only one instance uses a volume, so a pid file in it is always stale.
 */
const postgres = `cd "$VOLUME_DATA" || exit
if [ ! -d pg ]; then rm -rf new && initdb -N -A trust -U soak --wal-segsize=1 new && mv new pg || exit; fi
rm -f pg/postmaster.pid
export PGHOST="@$STARLING_ALLOCATION.$$" PGUSER=soak PGDATABASE=postgres
sql() { psql -XAtq -v ON_ERROR_STOP=1 -c "$1" 2>/dev/null; }
write() {
  n=0 life="$STARLING_ALLOCATION.$(date +%s).$$"
  while kill -0 $$ && sleep 0.2; do
    n=$((n + 1))
    sql "create table if not exists rows (id text); insert into rows values ('$life.$n')" || continue
    echo "$life.$n" >>"$NOTES/acknowledged"
    [ $((n % 10)) != 0 ] || { sql 'select id from rows' >"$NOTES/rows.$$" && mv "$NOTES/rows.$$" "$NOTES/rows"; }
  done
}
write &
exec postgres -D pg -k "$PGHOST" -c listen_addresses= -c shared_buffers=8MB -c min_wal_size=2MB -c max_wal_size=4MB`

/** The kernel holds the lock for exactly as long as the task lives, so no overlap is too short to be seen. */
const singleton = `exec 9>>"$NOTES/lock"
flock -n 9 || echo "$STARLING_ALLOCATION on $STARLING_NODE" >>"$NOTES/overlaps"
echo "$STARLING_ALLOCATION" >>"$NOTES/singletons"
exec sleep infinity`

const scheduled = 'echo "$STARLING_JOB $STARLING_NODE" >>"$NOTES/runs"; sleep 2'

/** The directory of the programs of the newest PostgreSQL, as Debian installs it. */
export function findPostgres(): string | undefined {
  const versions = existsSync(postgresRoot) ? readdirSync(postgresRoot) : []
  const newest = versions.sort((a, b) => Number(b) - Number(a))
  return newest
    .map((each) => join(postgresRoot, each, 'bin'))
    .find((bin) => existsSync(join(bin, 'initdb')))
}

export class StatefulJobs {
  readonly #bed: Bed
  readonly #notes: string
  /** Runs that began twice, and for which the cluster has named a network partition. */
  readonly #excused = new Set<string>()
  /** What was there when the faults last paused. The jobs have to get further than that. */
  #before = { rows: [] as string[], runs: 0 }

  constructor(bed: Bed) {
    this.#bed = bed
    this.#notes = join(bed.cluster.directory, 'notes')
    mkdirSync(this.#notes)
  }

  async submit(): Promise<void> {
    const job = (id: string, command: readonly string[], memory: number, more: object) => {
      const env = { NOTES: this.#notes, PATH: `${findPostgres()}:/usr/bin:/bin` }
      const task = { name: 'main', process: { command }, env, resources: { cpu: 10, memory } }
      const tasks = [{ ...task, stopSignal: 'SIGINT' }]
      return { id: statefulPrefix + id, tasks, ...more }
    }
    // PostgreSQL refuses to run as root, so it sees itself as another user.
    const asNobody = ['unshare', '--map-user=65534', '--map-group=65534']
    const jobs = [
      job('postgres', [...asNobody, 'sh', '-c', postgres], 512, {
        volumes: [{ name: 'data', size: 512, onLost: 'wait' }],
        // The first agent is never restarted.
        constraints: [{ attribute: 'node.name', operator: '!=', value: 'n1' }],
      }),
      job('singleton', ['sh', '-c', singleton], 16, { singleton: true }),
      job('schedule', ['sh', '-c', scheduled], 16, {
        type: 'batch',
        schedule: { every: '30s' },
        restart: { attempts: 0 },
      }),
    ]
    for (const each of jobs) {
      const answer = await this.#bed.agents[0]!.request('POST', '/v1/jobs', each)
      if (!answer.ok) throw new Error(`${each.id} was refused: ${await answer.text()}`)
    }
  }

  /** To be called when the faults pause. */
  mark(): void {
    const rows = this.#lines('acknowledged')
    this.#before = { rows, runs: this.#lines('runs').length }
  }

  /** What must hold at every moment. */
  brokenNow(): string[] {
    const begins = this.#lines('runs')
    const again = begins.filter((line, i) => begins.indexOf(line) !== i)
    return [
      ...this.#lines('overlaps').map((who) => `S5: the singleton ran twice when ${who} began`),
      ...again.map((line) => `a run began twice on one node: ${line}`),
    ]
  }

  /** What must hold some time after the last fault. */
  async brokenAtRest(agent: LocalAgent): Promise<string[]> {
    const isIdle = this.#lines('runs').length <= this.#before.runs
    return [
      ...this.#lostRows(),
      ...(this.#lines('singletons').length === 0 ? ['the singleton has never run'] : []),
      ...(isIdle ? ['the schedule has not run since the faults paused'] : []),
      ...(await this.#unexplainedRuns(agent)),
    ]
  }

  summary(): string {
    const count = (name: string) => this.#lines(name).length
    return (
      `${count('acknowledged')} rows were acknowledged, the singleton began ${count('singletons')} times, ` +
      `and ${count('runs')} runs began (${this.#excused.size} on both sides of a network partition)`
    )
  }

  #lostRows(): string[] {
    const { rows: acknowledged } = this.#before
    const known = new Set(acknowledged)
    const stored = new Set(this.#lines('rows'))
    // A list of the table counts only if it has a row that was acknowledged after the faults.
    const later = this.#lines('acknowledged').filter((row) => !known.has(row))
    if (!later.some((row) => stored.has(row))) return ['PostgreSQL takes no writes']
    const lost = acknowledged.filter((row) => !stored.has(row))
    return lost.length === 0
      ? []
      : [`S11: ${lost.length} acknowledged rows are lost, first ${lost[0]}`]
  }

  /** Two sides of a network partition may each begin a run, and then `starling runs` has to say so. */
  async #unexplainedRuns(agent: LocalAgent): Promise<string[]> {
    const begun = this.#lines('runs').map((line) => line.split(' ')[0]!)
    const { items } = await agent.get<{ items: Run[] }>(`/v1/jobs/${scheduleId}/runs`)
    const twice = new Set(begun.filter((run, i) => begun.indexOf(run) !== i))
    for (const { id, doubled } of items) if (doubled && twice.has(id)) this.#excused.add(id)
    const unexplained = [...twice].filter((run) => !this.#excused.has(run))
    return unexplained.map((run) => `${run} began twice, and the list of runs does not say so`)
  }

  #lines(name: string): string[] {
    const path = join(this.#notes, name)
    return existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
  }
}
