/** Two programs that find tasks by Marathon's API: Prometheus, and marathon-lb with a real HAProxy. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../cluster/cluster.ts'
import { freePorts } from '../../cluster/ports.ts'
import { fromConda } from '../clients/bed.ts'
import { type DcosBed, patienceMs } from './bed.ts'

/** Each task serves its id, and one figure. Resolves with the ids of the tasks. */
async function serve(bed: DcosBed, id: string, instances: number, labels = {}): Promise<string[]> {
  const [agent] = bed.cluster.agents
  const files = 'echo $MESOS_TASK_ID >index.html; echo "answer 42" >metrics.txt'
  const app = {
    ...{
      cmd: `${files}; exec python3 -m http.server --bind 127.0.0.1 $PORT0`,
      cpus: 0.05,
      mem: 64,
    },
    ...{ instances, labels, healthChecks: [{ protocol: 'MESOS_HTTP', delaySeconds: 0 }] },
    constraints: [['hostname', 'IS', 'n1']],
  }
  assert.ok((await agent!.request('PUT', `/v2/apps/${id}`, app)).ok)
  await bed.settle()
  const { tasks } = await agent!.get<{ tasks: { id: string }[] }>(`/v2/apps/${id}/tasks`)
  return tasks.map((task) => task.id)
}

const textAt = (url: string) =>
  fetch(url, { headers: { connection: 'close' } }).then(
    (answer) => answer.text(),
    () => '',
  )

export async function tryPrometheus(bed: DcosBed): Promise<void> {
  const program = join(fromConda('prometheus', '2.34'), 'prometheus')
  const [port] = await freePorts(1)
  const scrape = {
    ...{ job_name: 'marathon', metrics_path: '/metrics.txt', scrape_interval: '1s' },
    marathon_sd_configs: [{ servers: [bed.api], refresh_interval: '1s' }],
    relabel_configs: [{ source_labels: ['__meta_marathon_task'], target_label: 'task' }],
  }
  bed.write({ 'prometheus.yml': { scrape_configs: [scrape] } })
  bed.background(`${program} --web.listen-address 127.0.0.1:${port}`)
  const tasks = await serve(bed, 'scraped', 2)
  const hasAll = async () => {
    const found = await textAt(`http://127.0.0.1:${port}/api/v1/query?query=answer`)
    return tasks.every((task) => found.includes(task))
  }
  await until(hasAll, 'Prometheus has scraped both tasks', patienceMs, 500)
  await serve(bed, 'scraped', 0)
}

/** Its own head of the configuration needs its image, and its frontend by app would listen on all addresses. */
const templates = {
  HAPROXY_HEAD: `global
  stats socket unix@stats.sock expose-fd listeners
defaults
  timeout connect 3s
  timeout client 30s
  timeout server 30s
`,
  HAPROXY_HTTP_FRONTEND_APPID_HEAD: '\nfrontend by_app\n  bind unix@by-app.sock\n  mode http\n',
}

/** marathon-lb follows the events, so it has to learn of a task that comes after its start. */
export async function tryMarathonLb(bed: DcosBed): Promise<void> {
  await bed.shell('mkdir -p templates; : >haproxy.cfg')
  bed.write(templates)
  const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_BIND_ADDR: '127.0.0.1' }
  await serve(bed, 'balanced', 1, labels)
  await bed.shell('mv HAPROXY_* templates')
  const options =
    '--sse --health-check --group external --skip-validation --dont-bind-http-https --syslog-socket /dev/null'
  const places = '-m $API --haproxy-config $PWD/haproxy.cfg --command true'
  bed.background(`python3 $MARATHON_LB/marathon_lb.py ${places} ${options} >lb.log 2>&1`)
  const config = () => readFileSync(join(bed.directory, 'haproxy.cfg'), 'utf8')
  const hasBackends = (count: number) => () => config().match(/^ +server /gm)?.length === count
  await until(hasBackends(1), 'the first backend', patienceMs / 4).catch(async (error: Error) => {
    throw new Error(`${error.message}\n${await bed.shell('tail -n 30 lb.log')}`)
  })
  const tasks = await serve(bed, 'balanced', 2, labels)
  await until(hasBackends(2), 'both backends', patienceMs)
  assert.doesNotMatch(config(), /bind \*/)
  bed.background('haproxy -db -f haproxy.cfg')
  const [, address] = /bind (127\S+)/.exec(config())!
  const seen = new Set<string>()
  const hasSeenAll = async () => {
    seen.add((await textAt(`http://${address}/`)).trim())
    return tasks.every((task) => seen.has(task))
  }
  await until(hasSeenAll, 'both tasks answer through HAProxy', patienceMs)
}
