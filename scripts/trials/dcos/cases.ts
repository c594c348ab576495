/**
 * What the command line of DC/OS is asked, and what it has to say. Each case begins when all deployments have ended.
 */

/** A case that `hangs` leaves a deployment that cannot end, so the next case does not wait for it. */
export type Case = readonly [script: string, said: RegExp, hangs?: 'hangs']

const small = { cpus: 0.05, mem: 32 }
const sleeper = { cmd: 'echo "I am $MARATHON_APP_ID"; sleep 3600', ...small }
const container = (name: string) => ({
  ...{ name, resources: small },
  exec: { command: { shell: 'sleep 3600' } },
})

export const files = {
  'app.json': { id: '/web', ...sleeper, instances: 2, constraints: [['hostname', 'GROUP_BY']] },
  'big.json': { id: '/big', ...sleeper, cpus: 64 },
  'bad.json': { id: '/bad', container: { docker: { image: 'busybox', privileged: true } } },
  'own.json': {
    id: '/shop/own',
    instances: 0,
    networks: [{ mode: 'container/bridge' }],
    container: { docker: { image: 'busybox' } },
  },
  'group.json': { id: '/team', apps: [{ id: 'a', ...sleeper }] },
  'job.json': {
    ...{ id: 'team.nightly', run: { cmd: 'sleep $FOR', env: { FOR: '3600' }, ...small } },
    schedules: [{ id: 'night', cron: '0 0 1 1 *' }],
  },
  'short.json': { id: 'team.nightly', run: { cmd: 'true', ...small } },
  'schedule.json': { id: 'night', cron: '0 3 * * *', enabled: false },
  'options.json': { service: { name: 'cache' }, redis: { memory: 32 } },
  'greeting.json': { greeting: { text: 'a "quoted" hello' } },
  'pod.json': { id: '/pair', containers: [container('one'), container('two')] },
}

const firstTask = `$(dcos marathon task list -q /web | sed -n 1p)`
const deployment = `$(dcos marathon deployment list -q)`
const created = /Created deployment [0-9a-f-]{36}/
const nothing = /^$/

// biome-ignore format: one case a line
export const clusterCases: Case[] = [
  ['dcos cluster setup $API', nothing],
  ['dcos cluster list', /AVAILABLE +1\.11/],
  ['dcos node', /(127\.0\.0\.1 .* agent.*){2}/s],
]

// biome-ignore format: one case a line
export const marathonCases: Case[] = [
  ['dcos marathon about', /"name": "marathon"/],
  ['dcos marathon app add app.json', created],
  ['dcos marathon app list', /\/web +32 +0.05 +2\/2/],
  ['dcos marathon app update /web cpus=0.1', created],
  ['dcos marathon app show /web', /"cpus": 0.1,/],
  ['dcos marathon app stop /web', created],
  ['dcos marathon app start /web 2', created],
  ['dcos marathon app restart /web', created],
  ['dcos marathon app version list /web | wc -l', /^7\n/],
  ['dcos marathon app show /web --app-version=-4', /"cpus": 0.05,/],
  ['dcos marathon task list', /\/web +True .* web\.1\./],
  [`dcos marathon task show ${firstTask}`, /TASK_RUNNING/],
  ['dcos task', / R +web\S+ +(12D\w+) .* R +web\S+ +(?!\1)12D/s],
  ['dcos task log web', /(I am \/web.*){2}/s],
  [`dcos task ls ${firstTask}`, /stdout +stderr/],
  ['curl -sf $API/mesos_dns/v1/services/_web._tcp.marathon.mesos', /("ip":"127.0.0.1","port":"\d+".*){2}/],
  ['dcos service', /marathon .* True +2 /],
  [`dcos marathon task stop ${firstTask}`, /"appId": "\/web"/],
  ['dcos marathon app kill /web', /Killed tasks/],
  ['dcos marathon app remove /web', nothing],
  ['! dcos marathon app add bad.json', /container\/docker\/privileged/],
  ['dcos marathon app add big.json', created, 'hangs'],
  ['dcos marathon deployment list', /\/big +- +scale/, 'hangs'],
  ['dcos marathon debug list', /\/big .* 1 +True +2 +2 /, 'hangs'],
  ['dcos marathon debug summary /big', /CPUS +64 +0 \/ 2/, 'hangs'],
  ['dcos marathon debug details /big', /ok +ok +- +ok/, 'hangs'],
  ['! dcos marathon app update /big mem=64', /deployment already in progress/, 'hangs'],
  [`dcos marathon deployment stop ${deployment}`, nothing],
  ['dcos marathon app update /big cpus=65', created, 'hangs'],
  [`dcos marathon deployment rollback ${deployment}`, /deploymentId/, 'hangs'],
  ['dcos marathon app remove --force /big', nothing],
  ['dcos marathon group add group.json', created],
  ['dcos marathon group scale /team 2', created],
  ['dcos marathon group list', /\/team +1/],
  ['dcos marathon group show /team', /"tasksRunning": 2/],
  ['dcos marathon group remove /team', nothing],
  ['dcos marathon pod add pod.json', created],
  ['dcos marathon pod list', /\/pair +1 .* STABLE/],
  ['dcos marathon pod show /pair', /"name": "two"/],
  ['dcos marathon pod remove /pair', nothing],
]

const until = (condition: string) => `until ${condition}; do sleep 1; done`

// biome-ignore format: one case a line
export const jobCases: Case[] = [
  ['dcos job add job.json', nothing],
  ['dcos job list', /team.nightly +Scheduled +N\/A/],
  ['dcos job show team.nightly', /"FOR": "3600"/],
  ['dcos job schedule show team.nightly', /night +0 0 1 1 \* +True +ALLOW +20\d\d-01-01T/],
  ['dcos job schedule update team.nightly schedule.json; starling jobs team/', /team\/nightly .*paused/],
  ['dcos job run team.nightly', /Run ID: \w+/],
  ['dcos job show runs team.nightly', /\w+ +team.nightly +20/],
  ['! dcos job remove team.nightly', /Unable to remove/],
  ['dcos job kill team.nightly --all', /killed/],
  ['dcos job update short.json; dcos job run team.nightly', /Run ID/],
  [`${until('[ -n "$(dcos job history -q team.nightly)" ]')}; dcos job list`, /Scheduled +Success/],
  ['dcos job schedule remove team.nightly night; dcos job list', /Unscheduled/],
  ['dcos job remove team.nightly --stop-current-job-runs', nothing],
]

const template =
  '{"id":"/greeting","cpus":0.05,"mem":32,"cmd":"echo $TEXT; sleep 3600","env":{"TEXT":"{{greeting.text}}"}}'
const greeting = { properties: { text: { type: 'string', default: 'hello' } } }

/** It has the form of the Universe. */
export const repository = {
  packages: [
    {
      ...{ packagingVersion: '3.0', name: 'greeting', version: '1.0', description: 'Says hello' },
      ...{ config: { properties: { greeting } }, postInstallNotes: 'It greets now.' },
      marathon: { v2AppMustacheTemplate: btoa(template) },
    },
  ],
}

// biome-ignore format: one case a line
export const packageCases: Case[] = [
  ['dcos package search redis', /redis +8\./],
  ['dcos package describe redis --config', /MiB for the data/],
  ['dcos package install --yes --options=options.json redis', /Installing Marathon app/],
  ['starling exec cache -- sh commands/cli config get maxmemory', /33554432/],
  ['dcos package list', /redis +8\.\S+ +\/cache/],
  ['dcos package uninstall --yes redis', /Uninstalled package \[redis\]/],
  ['dcos package repo add mine $(cat repository.url); dcos package repo list', /mine: http/],
  ['dcos package describe greeting --app --render', /"TEXT": "hello"/],
  ['dcos package install --yes --options=greeting.json greeting', /It greets now/],
  ['dcos task log greeting', /a "quoted" hello/],
  ['dcos package uninstall --yes greeting', /Uninstalled package \[greeting\]/],
  ['dcos package repo remove mine; ! dcos package describe greeting', /not found/],
]

const guarded = 'export DCOS_DIR=$PWD/guarded;'

// biome-ignore format: one case a line
export const loginCases: Case[] = [
  [`${guarded} ! dcos cluster setup $GUARDED --username=a --password=wrong`, /invalid|Authentication failed/],
  ['umask 077; starling token --role submit --folder shop >token; cut -c1-4 token', /stl_/],
  [`${guarded} dcos cluster setup $GUARDED --username=a --password-file=token`, nothing],
  ['DCOS_DIR=$PWD/tls dcos cluster setup $(echo $GUARDED | sed s/p/ps/) --no-check ' +
    '--username=a --password-file=token', nothing],
  [`${guarded} dcos marathon app add own.json`, created],
  [`${guarded} ! dcos marathon app add app.json`, /the token is for shop/],
]

const kubectl = 'KUBECONFIG=kubeconfig kubectl'
const says = 'echo "$A $B $C $D"; sleep 3600'
const turns = { id: '/turns', cmd: says, ...small, env: { A: 'marathon' }, labels: { TEAM: 'a b' } }

const edit = String.raw`s/^\( *\)A: marathon/&\n\1C: starling/; $a priority: 70`
const addOne =
  'import json, sys; print(json.dumps({"env": {**json.load(sys.stdin)["env"], "D": "again"}}))'

/** The last instance has what each side has set, and each side still shows its own and that of the others. */
// biome-ignore format: one case a line
export const turnCases: Case[] = [
  [`echo '${JSON.stringify(turns)}' >turns.json; dcos marathon app add turns.json`, created],
  [`starling kubeconfig >kubeconfig; ${kubectl} set env deploy/turns B=kubectl`, /env updated/],
  [`${kubectl} scale deploy/turns --replicas=2`, /scaled/],
  [`curl -sf $API/v1/jobs/turns/file | sed '${edit}' >turns.yaml; starling run --yes turns.yaml`, /turns/],
  [`dcos marathon app show /turns | python3 -c '${addOne}' | dcos marathon app update /turns`, created],
  ['dcos marathon app show /turns', /"B": "kubectl",\s+"C": "starling".*"instances": 2.*"TEAM": "a b"/s],
  [`${kubectl} set env deploy/turns --list`, /(?=.*B=kubectl)(?=.*C=starling)(?=.*D=again)/s],
  ['curl -sf $API/v1/jobs/turns/file', /priority: 70/],
  ['starling logs turns', /(marathon kubectl starling again.*){2}/s],
  ['dcos marathon app remove /turns', nothing],
]
