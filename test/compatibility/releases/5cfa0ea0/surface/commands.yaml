# What this release offered to programs. It is recorded, and never edited.

flow: input
--api: {types: [string]}
--token: {types: [string]}
--version: {types: [boolean]}
-V: {types: [boolean]}
advice:
  --api: {types: [string]}
  --apply: {types: [boolean]}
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
  --name: {types: [string]}
  --names: {types: [string]}
  --new-privileges: {types: [string]}
  --oidc: {types: [string]}
  --on-stop: {types: [string]}
  --outlets: {types: [string]}
  --pools: {types: [string]}
  --ports: {types: [string]}
  --process-users: {types: [string]}
  --processes: {types: [string]}
  --record: {types: [string]}
  --runtime: {types: [string]}
  --service-cidr: {types: [string]}
  --shared-volumes: {types: [string]}
  --sysctls: {types: [string]}
  --tls: {types: [string]}
  --tls-cert: {types: [string]}
  --tls-key: {types: [string]}
  --unpinned-images: {types: [string]}
  --unsafe-sub-paths: {types: [string]}
  --upgrades: {types: [string]}
artifact:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true, values: [delete]}
  argument 2: {required: true}
artifacts:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
audit:
  --api: {types: [string]}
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
  --token: {types: [string]}
autoscale:
  --api: {types: [string]}
  --concurrency: {types: [string]}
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
  --downloads: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
cancel: &cancel
  --api: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
complete:
  argument 1: {required: true}
completion:
  argument 1: {required: true, values: [bash, fish, zsh]}
convert:
  --env-file: {types: [string]}
  --file: {types: [string]}
  --profile: {types: [string]}
  --project-name: {types: [string]}
  --var: {types: [string]}
  -f: {types: [string]}
  -p: {types: [string]}
  argument 1: {required: true}
cordon:
  --api: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  more arguments: {}
cp:
  --api: {types: [string]}
  --task: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
deployments:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
describe:
  --json: {types: [boolean]}
  argument 1: {required: true}
dispatch:
  --api: {types: [string]}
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
  --from: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
down:
  --api: {types: [string]}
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
  --follow: {types: [boolean]}
  --job: {types: [string]}
  --json: {types: [boolean]}
  --node: {types: [string]}
  --tail: {types: [string], default: "100"}
  --token: {types: [string]}
  --type: {types: [string]}
  -f: {types: [boolean]}
  -n: {types: [string], default: "100"}
exec:
  --api: {types: [string]}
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
export: &export
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
failures:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
forward:
  --address: {types: [string], default: '"127.0.0.1"'}
  --api: {types: [string]}
  --slot: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
  more arguments: {}
graph:
  --api: {types: [string]}
  --dot: {types: [boolean]}
  --json: {types: [boolean]}
  --mermaid: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
history: *export
init:
  argument 1: {}
install:
  --api: {types: [string]}
  --as: {types: [string]}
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
jobs:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
  more arguments: {}
join-command:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --ttl: {types: [string], default: '"1h"'}
  --uses: {types: [string], default: "1"}
join-tokens: &join-tokens
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [ls, revoke], default: '"ls"'}
  argument 2: {}
keyring:
  --api: {types: [string]}
  --grace: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {values: [rotate]}
kubeconfig:
  --api: {types: [string]}
  --direct: {types: [boolean]}
  --hosts: {types: [boolean]}
  --token: {types: [string]}
label:
  --api: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {required: true}
  more arguments: {}
lock:
  --api: {types: [string]}
  --dependencies: {types: [boolean]}
  --token: {types: [string]}
  --update: {types: [boolean]}
  argument 1: {required: true}
login:
  --api: {types: [string]}
  --host-access: {types: [boolean]}
  --json: {types: [boolean]}
  --role: {types: [string], values: [admin, none, operate, read, submit]}
  --token: {types: [string]}
logs:
  --api: {types: [string]}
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
nodes:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {values: [certificates, forget, lock, revoke, unlock]}
  argument 2: {}
  more arguments: {}
package:
  --api: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true, values: [lock, new, run]}
  argument 2: {required: true}
  argument 3: {}
  more arguments: {}
packages:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
pause:
  --api: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
plan: *export
pools:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --plan: {types: [string]}
  --token: {types: [string]}
preemption:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [off, on]}
promote: *cancel
ps:
  --all: {types: [boolean]}
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  -a: {types: [boolean]}
  argument 1: {}
push:
  --api: {types: [string]}
  --copies: {types: [string]}
  --image: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
quotas:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --limit: {types: [string]}
  --max-priority: {types: [string]}
  --share: {types: [string]}
  --token: {types: [string]}
  --weight: {types: [string]}
  argument 1: {values: [ls, rm, set], default: '"ls"'}
  argument 2: {}
rebalance:
  --api: {types: [string]}
  --auto: {types: [string], values: [off, on]}
  --cancel: {types: [boolean]}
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
  --api: {types: [string]}
  --batches: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
  more arguments: {}
resume: *cancel
rollback:
  --api: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {}
routes:
  --api: {types: [string]}
  --certificates: {types: [string]}
  --config: {types: [string], values: [caddy, haproxy, nginx, traefik]}
  --http: {types: [string]}
  --https: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
run:
  --api: {types: [string]}
  --attempts: {types: [string]}
  --check-version: {types: [string]}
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
  --replace: {types: [boolean]}
  --secret: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --type: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {}
  more arguments: {}
runs: *export
scale:
  --api: {types: [string]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {required: true}
secret: &secret
  --api: {types: [string]}
  --copies: {types: [string]}
  --file: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [delete, set]}
  argument 2: {}
secrets: *secret
services:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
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
  scenario slow-nodes: {}
  scenario split-brain: {}
  scenario thundering-restart: {}
snapshot:
  --api: {types: [string]}
  --output: {types: [string]}
  --token: {types: [string]}
  -o: {types: [string]}
  argument 1: {}
start:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {}
status:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
stop:
  --allocation: {types: [boolean]}
  --api: {types: [string]}
  --kill: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true}
  more arguments: {}
token:
  --api: {types: [string]}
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
  --json: {types: [boolean]}
  --once: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
uncordon:
  --api: {types: [string]}
  --token: {types: [string]}
  argument 1: {required: true}
  more arguments: {}
uninstall:
  --api: {types: [string]}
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
vars:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {values: [get, ls, rm, set], default: '"ls"'}
  argument 2: {}
  more arguments: {}
version:
  --json: {types: [boolean]}
volume:
  --api: {types: [string]}
  --force: {types: [boolean]}
  --timeout: {types: [string]}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  --yes: {types: [boolean]}
  -y: {types: [boolean]}
  argument 1: {required: true, values: [archive, delete, give, move, recover, restore]}
  argument 2: {required: true}
  argument 3: {}
volumes:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
watchers: *export
what-if:
  --add: {types: [string]}
  --api: {types: [string]}
  --deploy: {types: [string]}
  --drain: {types: [string]}
  --json: {types: [boolean]}
  --kill: {types: [string]}
  --power-off: {types: [string]}
  --rebalance: {types: [string]}
  --scale: {types: [string]}
  --stop: {types: [string]}
  --token: {types: [string]}
whoami:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
why:
  --api: {types: [string]}
  --from: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
