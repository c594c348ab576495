/**
 * The parts of a job, which know the fields that other systems have in their place, and those that often stand in the
 * wrong part. Whoever writes one of them is told what to write here.
 */
import { object } from '../../base/schema.ts'

const advice: readonly (readonly [fields: string, instead: string])[] = [
  ['namespace', 'a folder in the id replaces it, as in id: shop/cart'],
  [
    'secret secrets secretRef vault',
    'a task names a secret in its env, as in PASSWORD: { secret: shop/db }',
  ],
  ['envFrom env_file envFile', 'write envFrom: [{ variable: NAME }] in docker, or env in a task'],
  ['env environment', 'write env: { NAME: value } in a task'],
  [
    'template templates configs',
    'write files: [{ path: server.conf, text: … }] in a task, with {starling.port.http} for a port',
  ],
  ['image container driver config', 'write docker: { image: nginx:1.27 } in a task'],
  [
    'command cmd args entrypoint',
    'write process: { command: [PROGRAM, ARGUMENT] } in a task, or args and entrypoint in its docker',
  ],
  ['process docker', 'write process or docker in a task'],
  [
    'volume volumes volumeMounts volume_mount mounts persistent',
    'write volumes: [{ name: data, size: 1024 }] in the job; docker.mounts in a task is for what a node has already',
  ],
  [
    'onLost copies snapshot',
    'write it into a volume of the job, as in volumes: [{ name: data, size: 1024, onLost: copy }]',
  ],
  ['network networks network_mode networkMode', 'write docker.network in a task'],
  [
    'artifact artifacts fetch uris',
    'write artifacts: [{ source: URL, sha256: CHECKSUM }] in a task',
  ],
  [
    'auth credentials imagePullSecrets',
    'write credentials: { user: NAME, password: { secret: NAME } } in docker',
  ],
  [
    'capabilities cap_add cap_drop capAdd capDrop securityContext',
    'write capabilities: { add: [NET_ADMIN], drop: [MKNOD] } in docker',
  ],
  ['privileged', 'write the capabilities and devices that it needs, or privileged, in docker'],
  ['ulimits tmpfs shmSize shm_size', 'write ulimits, tmpfs and shmSize in docker'],
  ['devices device', 'write resources: { devices: { fpga: 1 } } in a task, or devices in docker'],
  ['logs logging log_driver log_opt', 'write logs: { size: 50, files: 5 } in docker'],
  [
    'gpu gpus',
    'write resources: { gpu: 1 } in a task, or gpuShare: 250 there for a quarter of one',
  ],
  [
    'gpuModel gpuType',
    "write constraints: [{ attribute: gpu-model, operator: like, value: '*A100*' }] in the job",
  ],
  ['limits memory_max mem_limit', 'write limits: { cpu: 1500, memory: 512 } in a task'],
  ['port ports portDefinitions', 'write ports: [{ name: http }] in a task'],
  [
    'resources cpu cpus mem memory requests deploy',
    'write resources: { cpu: 500, memory: 256 } in a task, in millicores and MiB',
  ],
  [
    'check checks healthcheck healthChecks livenessProbe readinessProbe startupProbe',
    'write checks in a task',
  ],
  ['kill_timeout stop_grace_period terminationGracePeriodSeconds', 'write stopGrace in a task'],
  ['shutdown_delay lifecycle preStop', 'write stopDelay or beforeStop in a task'],
  ['user working_dir workingDir work_dir', 'write user and directory in process or docker'],
  ['podManagementPolicy', 'write firstStart: slot-0-first'],
  ['initContainers init_containers', 'write a task with role: init'],
  ['name', 'the name of a job is its id'],
  ['replicas instances scale', 'write count'],
  ['scaling autoscaling hpa', 'write autoscale: { min: 1, max: 10, cpu: 70 }'],
  ['restartPolicy restart_policy reschedule backoffLimit', 'write restart: { attempts: 3 }'],
  ['completions', 'write count: a batch job is complete when that many instances have succeeded'],
  ['parallelism deadline activeDeadlineSeconds', 'write batch: { parallelism: 10, deadline: 2h }'],
  ['cron crontab periodic every', "write schedule: { cron: '0 3 * * *' }"],
  ['timeZone time_zone tz', 'write timezone in schedule'],
  ['concurrencyPolicy prohibit_overlap prohibitOverlap', 'write concurrency: forbid in schedule'],
  ['startingDeadlineSeconds epsilon', 'write startDeadline: 1h in schedule'],
  ['suspend', '`starling pause` suspends a schedule'],
  ['strategy upgradeStrategy update_config', 'write update'],
  [
    'constraint datacenters region nodeSelector placement',
    'write constraints, as in { attribute: label.zone, operator: =, value: a }',
  ],
  ['affinity', 'write affinities'],
  [
    'podAffinity podAntiAffinity antiAffinity',
    'write neighbours: [{ keep: apart, labels: { app: db } }]',
  ],
  ['service', 'write services: [{ name: web, port: http }]'],
  ['task containers group groups TaskGroups', 'write tasks: a job has them directly'],
  [
    'apiVersion kind metadata spec job Job',
    'a job has id, count and tasks directly, in no other object',
  ],
  [
    'depends_on dependsOn dependencies parents',
    'write after: { jobs: [import] } for batch jobs that have to end first, or needs: [db] for services',
  ],
]

const instead: ReadonlyMap<string, string> = new Map(
  advice.flatMap(([fields, words]) => fields.split(' ').map((field) => [field, words])),
)

export function part<F extends Parameters<typeof object>[0]>(fields: F) {
  return object(fields, { instead })
}
