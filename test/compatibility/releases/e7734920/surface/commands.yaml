# What this release offered to programs. It is recorded, and never edited.

flow: input
--api: {types: [string]}
--context: {types: [string]}
--help-all: {types: [boolean]}
--token: {types: [string]}
--version: {types: [boolean]}
-V: {types: [boolean]}
advice:
  --api: {types: [string]}
  --apply: {types: [boolean]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
agent:
  --advertise: {types: [string]}
  --api: {types: [string]}
  --auth: {types: [string]}
  --capabilities: {types: [string]}
  --check: {types: [boolean]}
  --cloud: {types: [string]}
  --cluster-token: {types: [string]}
  --config: {types: [string]}
  --container-users: {types: [boolean, string]}
  --cores: {types: [string]}
  --cpu: {types: [string]}
  --cpu-overcommit: {types: [string]}
  --data: {types: [string]}
  --devices: {types: [string]}
  --engine-free: {types: [string]}
  --exporters: {types: [string]}
  --host-network: {types: [string]}
  --host-paths: {types: [boolean, string]}
  --image-keys: {types: [string]}
  --images: {types: [string]}
  --ingress: {types: [string]}
  --ingress-acme: {types: [string]}
  --ingress-certificate: {types: [string]}
  --ingress-log: {types: [string]}
  --ingress-ports: {types: [string]}
  --ingress-processes: {types: [string]}
  --ingress-proxy: {types: [string]}
  --ingress-tls: {types: [string]}
  --join: {types: [string]}
  --join-token: {types: [string]}
  --keep-images: {types: [string]}
  --key: {types: [string]}
  --labels: {types: [string]}
  --listen: {types: [string]}
  --log: {types: [string]}
  --log-drivers: {types: [string]}
  --log-level: {types: [string]}
  --memory: {types: [string]}
  --mesh: {types: [boolean, string]}
  --mesh-cidr: {types: [string]}
  --mesh-tunnel: {types: [string]}
  --name: {types: [string]}
  --names: {types: [string]}
  --new-privileges: {types: [string]}
  --oidc: {types: [string]}
  --on-stop: {types: [string]}
  --outlets: {types: [string]}
  --pools: {types: [string]}
  --ports: {types: [string]}
  --privileged-images: {types: [string]}
  --process-users: {types: [string]}
  --processes: {types: [string]}
  --record: {types: [string]}
  --relay: {types: [string]}
  --runtime: {types: [string]}
  --service-cidr: {types: [string]}
  --service-discovery: {types: [string]}
  --shared-volumes: {types: [string]}
  --sysctls: {types: [string]}
  --tls: {types: [string]}
  --tls-cert: {types: [string]}
  --tls-key: {types: [string]}
  --unpinned-images: {types: [string]}
  --unsafe-sub-paths: {types: [string]}
  --upgrades: {types: [string]}
  --volume-drivers: {types: [string]}
allow:
  --api: {types: [string]}
  --context: {types: [string]}
  --data: {types: [string]}
  --json: {types: [boolean]}
  --revoke: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
  more arguments: {}
artifact:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true, values: [delete]}
  argument 2: {required: true}
artifacts: &artifacts
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
audit:
  --api: {types: [string]}
  --context: {types: [string]}
  --folder: {types: [string]}
  --json: {types: [boolean]}
  --node: {types: [string]}
  --since: {types: [string]}
  --tail: {types: [string]}
  --token: {types: [string]}
  --until: {types: [string]}
  --who: {types: [string]}
authority:
  --api: {types: [string]}
  --context: {types: [string]}
  --token: {types: [string]}
autoscale:
  --api: {types: [string]}
  --concurrency: {types: [string]}
  --context: {types: [string]}
  --cooldown: {types: [string]}
  --cpu: {types: [string]}
  --json: {types: [boolean]}
  --max: {types: [string]}
  --memory: {types: [string]}
  --min: {types: [string]}
  --off: {types: [boolean]}
  --requests: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
backup:
  --api: {types: [string]}
  --context: {types: [string]}
  --downloads: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
backups:
  --api: {types: [string]}
  --backup: {types: [string]}
  --context: {types: [string]}
  --cron: {types: [string]}
  --endpoint: {types: [string]}
  --exclude: {types: [string]}
  --json: {types: [boolean]}
  --keep: {types: [string]}
  --key: {types: [string]}
  --region: {types: [string]}
  --timeout: {types: [string]}
  --timezone: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {values: [extract, ls, now, off, set, show, status], default: '"status"'}
  argument 2: {}
  more arguments: {}
cancel: &cancel
  --api: {types: [string]}
  --context: {types: [string]}
  --quorum: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
complete:
  argument 1: {required: true}
completion:
  argument 1: {required: true, values: [bash, fish, zsh]}
conflicts:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [dismiss, ls, restore, show], default: '"ls"'}
  argument 2: {}
context:
  --api: {types: [string]}
  --ca: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [ls, rm, set, unset, use], default: '"ls"'}
  argument 2: {}
convert:
  --env-file: {types: [string]}
  --file: {types: [string]}
  --profile: {types: [string]}
  --project-name: {types: [string]}
  --var: {types: [string]}
  -f: {types: [string]}
  -p: {types: [string]}
  argument 1: {required: true}
cordon: &cordon
  --api: {types: [string]}
  --context: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  more arguments: {}
cp:
  --api: {types: [string]}
  --context: {types: [string]}
  --task: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
deployments: *artifacts
describe:
  --json: {types: [boolean]}
  argument 1: {required: true}
dispatch:
  --api: {types: [string]}
  --context: {types: [string]}
  --idempotency-token: {types: [string]}
  --json: {types: [boolean]}
  --param: {types: [string]}
  --payload: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
doctor:
  --api: {types: [string]}
  --context: {types: [string]}
  --from: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
down:
  --api: {types: [string]}
  --context: {types: [string]}
  --env-file: {types: [string]}
  --file: {types: [string]}
  --no-wait: {types: [boolean]}
  --profile: {types: [string]}
  --project-name: {types: [string]}
  --remove-orphans: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --volumes: {types: [boolean]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -f: {types: [string]}
  -p: {types: [string]}
  -v: {types: [boolean]}
  -y: {types: [boolean]}
drain:
  --api: {types: [string]}
  --context: {types: [string]}
  --deadline: {types: [string]}
  --move-volumes: {types: [boolean]}
  --off: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  more arguments: {}
events:
  --api: {types: [string]}
  --context: {types: [string]}
  --follow: {types: [boolean]}
  --job: {types: [string]}
  --json: {types: [boolean]}
  --node: {types: [string]}
  --problems: {types: [boolean]}
  --since: {types: [string]}
  --tail: {types: [string], default: "100"}
  --token: {types: [string]}
  --type: {types: [string]}
  --until: {types: [string]}
  -f: {types: [boolean]}
  -n: {types: [string], default: "100"}
exec:
  --api: {types: [string]}
  --context: {types: [string]}
  --no-stdin: {types: [boolean]}
  --no-tty: {types: [boolean]}
  --stdin: {types: [boolean]}
  --task: {types: [string]}
  --token: {types: [string]}
  --tty: {types: [boolean]}
  -i: {types: [boolean]}
  -t: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {}
  more arguments: {}
export:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
failures:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --since: {types: [string]}
  --token: {types: [string]}
forward: &forward
  --address: {types: [string], default: '"127.0.0.1"'}
  --api: {types: [string]}
  --context: {types: [string]}
  --slot: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
  more arguments: {}
graph:
  --api: {types: [string]}
  --context: {types: [string]}
  --dot: {types: [boolean]}
  --json: {types: [boolean]}
  --mermaid: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
history: &history
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
init:
  argument 1: {}
install:
  --api: {types: [string]}
  --as: {types: [string]}
  --context: {types: [string]}
  --dry-run: {types: [boolean]}
  --json: {types: [boolean]}
  --no-wait: {types: [boolean]}
  --set: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --upgrade: {types: [boolean]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true}
isolate:
  --allow: {types: [string]}
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --off: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
jobs:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
  more arguments: {}
join-command:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --ttl: {types: [string], default: '"1h"'}
  --uses: {types: [string], default: "1"}
join-tokens: &join-tokens
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [ls, revoke], default: '"ls"'}
  argument 2: {}
keyring:
  --api: {types: [string]}
  --context: {types: [string]}
  --grace: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {values: [rotate]}
kubeconfig:
  --api: {types: [string]}
  --context: {types: [string]}
  --direct: {types: [boolean]}
  --hosts: {types: [boolean]}
  --token: {types: [string]}
label:
  --api: {types: [string]}
  --context: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
  more arguments: {}
lock:
  --api: {types: [string]}
  --context: {types: [string]}
  --dependencies: {types: [boolean]}
  --token: {types: [string]}
  --update: {types: [boolean]}
  argument 1: {required: true}
login:
  --api: {types: [string]}
  --context: {types: [string]}
  --host-access: {types: [boolean]}
  --json: {types: [boolean]}
  --role: {types: [string], values: [admin, none, operate, read, submit]}
  --token: {types: [string]}
logs:
  --api: {types: [string]}
  --context: {types: [string]}
  --follow: {types: [boolean]}
  --json: {types: [boolean]}
  --since: {types: [string]}
  --stderr: {types: [boolean]}
  --stdout: {types: [boolean]}
  --stream: {types: [string]}
  --tail: {types: [string]}
  --task: {types: [string]}
  --timestamps: {types: [boolean]}
  --token: {types: [string]}
  -f: {types: [boolean]}
  -n: {types: [string]}
  -t: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {}
mesh:
  --api: {types: [string]}
  --cidr: {types: [string]}
  --context: {types: [string]}
  --force: {types: [boolean]}
  --json: {types: [boolean]}
  --mtu: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --tunnel: {types: [string], values: [none, wireguard]}
  --wait: {types: [boolean]}
  argument 1: {values: [off, on, paths, status], default: '"status"'}
nodes:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {values: [certificates, forget, lock, revoke, unlock]}
  argument 2: {}
  more arguments: {}
package:
  --api: {types: [string]}
  --context: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true, values: [lock, new, run]}
  argument 2: {required: true}
  argument 3: {}
  more arguments: {}
packages: &packages
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
pause:
  --api: {types: [string]}
  --context: {types: [string]}
  --quorum: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
plan:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --var: {types: [string]}
  --var-file: {types: [string]}
  argument 1: {required: true}
  more arguments: {}
pools:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --plan: {types: [string]}
  --token: {types: [string]}
port-forward: *forward
preemption:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [off, on]}
promote: *cancel
ps:
  --all: {types: [boolean]}
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  -a: {types: [boolean]}
  argument 1: {}
push:
  --api: {types: [string]}
  --context: {types: [string]}
  --copies: {types: [string]}
  --image: {types: [string]}
  --json: {types: [boolean]}
  --platform: {types: [string]}
  --token: {types: [string]}
  argument 1: {}
quotas:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --limit: {types: [string]}
  --max-priority: {types: [string]}
  --quorum: {types: [boolean]}
  --share: {types: [string]}
  --token: {types: [string]}
  --weight: {types: [string]}
  argument 1: {values: [ls, rm, set], default: '"ls"'}
  argument 2: {}
rebalance:
  --api: {types: [string]}
  --auto: {types: [string], values: [off, on]}
  --cancel: {types: [boolean]}
  --context: {types: [string]}
  --detach: {types: [boolean]}
  --every: {types: [string]}
  --json: {types: [boolean]}
  --max-moves: {types: [string]}
  --move-volumes: {types: [boolean]}
  --only: {types: [string]}
  --parallel: {types: [string]}
  --plan: {types: [boolean]}
  --status: {types: [boolean]}
  --stop-first: {types: [boolean]}
  --token: {types: [string]}
  --tolerance: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {}
  more arguments: {}
replay:
  --help: {}
  --json: {}
restart: *cancel
restore:
  --allow-empty: {types: [boolean]}
  --api: {types: [string]}
  --backup: {types: [string]}
  --batches: {types: [boolean]}
  --context: {types: [string]}
  --endpoint: {types: [string]}
  --key: {types: [string]}
  --region: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
  more arguments: {}
resume: *cancel
rollback:
  --api: {types: [string]}
  --context: {types: [string]}
  --quorum: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {}
routes:
  --api: {types: [string]}
  --certificates: {types: [string]}
  --config: {types: [string], values: [caddy, haproxy, nginx, traefik]}
  --context: {types: [string]}
  --http: {types: [string]}
  --https: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
run:
  --api: {types: [string]}
  --attempts: {types: [string]}
  --check-version: {types: [string]}
  --context: {types: [string]}
  --copies: {types: [string]}
  --count: {types: [string]}
  --cpu: {types: [string]}
  --docker: {types: [string]}
  --env: {types: [string]}
  --example: {types: [string], values: [batch, canary, chain, dispatch, schedule, secret, service, system]}
  --id: {types: [string]}
  --json: {types: [boolean]}
  --memory: {types: [string]}
  --port: {types: [boolean, string]}
  --quorum: {types: [boolean]}
  --replace: {types: [boolean]}
  --secret: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --type: {types: [string]}
  --var: {types: [string]}
  --var-file: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {}
  more arguments: {}
runs: *history
scale:
  --api: {types: [string]}
  --context: {types: [string]}
  --quorum: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {required: true}
secret: &secret
  --api: {types: [string]}
  --context: {types: [string]}
  --copies: {types: [string]}
  --file: {types: [string]}
  --json: {types: [boolean]}
  --quorum: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [delete, set]}
  argument 2: {}
secrets: *secret
services: *artifacts
sim:
  --add: {types: [string]}
  --changes: {types: [string]}
  --deploy: {types: [string]}
  --drain: {types: [string]}
  --events: {types: [boolean]}
  --from: {types: [string]}
  --help: {types: [boolean]}
  --json: {types: [boolean]}
  --kill: {types: [string]}
  --members: {types: [string]}
  --power-off: {types: [string]}
  --progress: {types: [boolean]}
  --rebalance: {types: [string]}
  --record: {types: [string]}
  --report: {types: [string]}
  --scale: {types: [string]}
  --scenario: {types: [string]}
  --seconds: {types: [string]}
  --seed: {types: [string]}
  --seeds: {types: [string]}
  --speed: {types: [string]}
  --stop: {types: [string]}
  --trace: {types: [string]}
  --why: {types: [string]}
  --workers: {types: [string]}
  scenario bad-release: {}
  scenario behind-nat: {}
  scenario boot: {}
  scenario churn: {}
  scenario clock-jump: {}
  scenario day-and-night: {}
  scenario disk-full: {}
  scenario drain-third: {}
  scenario flapping-links: {}
  scenario job-storm: {}
  scenario load-spike: {}
  scenario lossy-network: {}
  scenario many-instances: {}
  scenario mesos-failover: {}
  scenario message-flood: {}
  scenario more-machines: {}
  scenario one-way-loss: {}
  scenario quiet: {}
  scenario rack-loss: {}
  scenario rebalance: {}
  scenario region-loss: {}
  scenario rolling-upgrade: {}
  scenario scale-tenfold: {}
  scenario scarce-room: {}
  scenario shared-gpus: {}
  scenario site-outage: {}
  scenario slow-nodes: {}
  scenario split-brain: {}
  scenario thundering-restart: {}
  scenario volumes: {}
snapshot:
  --api: {types: [string]}
  --context: {types: [string]}
  --output: {types: [string]}
  --token: {types: [string]}
  -o: {types: [string]}
  argument 1: {}
start:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --quorum: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {}
status: *artifacts
stop:
  --allocation: {types: [boolean]}
  --api: {types: [string]}
  --context: {types: [string]}
  --kill: {types: [boolean]}
  --quorum: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true}
  more arguments: {}
token:
  --api: {types: [string]}
  --context: {types: [string]}
  --data: {types: [string]}
  --folder: {types: [string]}
  --group: {types: [string]}
  --host-access: {types: [boolean]}
  --json: {types: [boolean]}
  --key: {types: [string]}
  --name: {types: [string]}
  --role: {types: [string], values: [admin, none, operate, read, submit]}
  --token: {types: [string]}
  --ttl: {types: [string]}
tokens: *join-tokens
top:
  --api: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --once: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
uncordon: *cordon
uninstall:
  --api: {types: [string]}
  --context: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --volumes: {types: [boolean]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true}
up:
  --api: {types: [string]}
  --build: {types: [boolean]}
  --context: {types: [string]}
  --detach: {types: [boolean]}
  --dry-run: {types: [boolean]}
  --env-file: {types: [string]}
  --file: {types: [string]}
  --force-recreate: {types: [boolean]}
  --json: {types: [boolean]}
  --no-wait: {types: [boolean]}
  --node: {types: [string]}
  --profile: {types: [string]}
  --project-name: {types: [string]}
  --remove-orphans: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --unrestricted: {types: [boolean]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -d: {types: [boolean]}
  -f: {types: [string]}
  -p: {types: [string]}
  -y: {types: [boolean]}
  argument 1: {}
  more arguments: {}
upgrade:
  --api: {types: [string]}
  --canary: {types: [string]}
  --canary-only: {types: [boolean]}
  --cancel: {types: [boolean]}
  --context: {types: [string]}
  --detach: {types: [boolean]}
  --dry-run: {types: [boolean]}
  --from: {types: [string]}
  --json: {types: [boolean]}
  --parallel: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  --watch: {types: [string]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {}
validate:
  --json: {types: [boolean]}
  --var: {types: [string]}
  --var-file: {types: [string]}
  argument 1: {required: true}
  more arguments: {}
vars:
  --api: {types: [string]}
  --check-version: {types: [string]}
  --context: {types: [string]}
  --json: {types: [boolean]}
  --quorum: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [get, ls, rm, set], default: '"ls"'}
  argument 2: {}
  more arguments: {}
version:
  --json: {types: [boolean]}
volume:
  --api: {types: [string]}
  --context: {types: [string]}
  --force: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true, values: [archive, delete, give, move, recover, restore]}
  argument 2: {required: true}
  argument 3: {}
volumes: *artifacts
watchers: *history
what-if:
  --add: {types: [string]}
  --api: {types: [string]}
  --context: {types: [string]}
  --deploy: {types: [string]}
  --drain: {types: [string]}
  --json: {types: [boolean]}
  --kill: {types: [string]}
  --power-off: {types: [string]}
  --rebalance: {types: [string]}
  --scale: {types: [string]}
  --stop: {types: [string]}
  --token: {types: [string]}
  --var: {types: [string]}
  --var-file: {types: [string]}
whoami: *packages
why:
  --api: {types: [string]}
  --context: {types: [string]}
  --from: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
