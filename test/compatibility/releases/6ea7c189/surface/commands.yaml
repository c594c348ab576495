# What this release offered to programs. It is recorded, and never edited.

flow: input
--api: {types: [string]}
--token: {types: [string]}
--version: {types: [boolean]}
-V: {types: [boolean]}
agent:
  --advertise: {types: [string]}
  --api: {types: [string]}
  --config: {types: [string]}
  --cpu: {types: [string]}
  --data: {types: [string]}
  --join: {types: [string]}
  --key: {types: [string]}
  --labels: {types: [string]}
  --listen: {types: [string]}
  --log: {types: [string]}
  --log-level: {types: [string]}
  --memory: {types: [string]}
  --name: {types: [string]}
  --on-stop: {types: [string]}
  --ports: {types: [string]}
  --record: {types: [string]}
  --runtime: {types: [string]}
completion:
  argument 1: {required: true, values: [bash, fish, zsh]}
drain:
  --api: {types: [string]}
  --off: {types: [boolean]}
  --timeout: {types: [string], default: "300000"}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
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
history: &history
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
init:
  argument 1: {}
jobs:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
logs:
  --api: {types: [string]}
  --follow: {types: [boolean]}
  --stream: {types: [string]}
  --tail: {types: [string]}
  --task: {types: [string]}
  --token: {types: [string]}
  -f: {types: [boolean]}
  argument 1: {required: true}
nodes:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
plan: *history
ps:
  --all: {types: [boolean]}
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  -a: {types: [boolean]}
  argument 1: {}
replay:
  --help: {}
  --json: {}
run:
  --api: {types: [string]}
  --copies: {types: [string]}
  --count: {types: [string]}
  --cpu: {types: [string]}
  --docker: {types: [string]}
  --env: {types: [string]}
  --id: {types: [string]}
  --json: {types: [boolean]}
  --memory: {types: [string]}
  --port: {types: [boolean, string]}
  --replace: {types: [boolean]}
  --timeout: {types: [string], default: "300000"}
  --token: {types: [string]}
  --type: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {}
  more arguments: {}
scale:
  --api: {types: [string]}
  --timeout: {types: [string], default: "300000"}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
  argument 2: {required: true}
services:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {}
sim:
  --add: {types: [string]}
  --deploy: {types: [string]}
  --drain: {types: [string]}
  --events: {types: [boolean]}
  --from: {types: [string]}
  --help: {types: [boolean]}
  --json: {types: [boolean]}
  --kill: {types: [string]}
  --members: {types: [string]}
  --power-off: {types: [string]}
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
  --workers: {types: [string]}
  scenario boot: {}
  scenario churn: {}
  scenario clock-jump: {}
  scenario day-and-night: {}
  scenario disk-full: {}
  scenario drain-third: {}
  scenario flapping-links: {}
  scenario job-storm: {}
  scenario lossy-network: {}
  scenario message-flood: {}
  scenario one-way-loss: {}
  scenario quiet: {}
  scenario rack-loss: {}
  scenario region-loss: {}
  scenario rolling-upgrade: {}
  scenario scale-tenfold: {}
  scenario slow-nodes: {}
  scenario split-brain: {}
  scenario thundering-restart: {}
snapshot:
  --api: {types: [string]}
  --output: {types: [string]}
  --token: {types: [string]}
  -o: {types: [string]}
  argument 1: {}
stop:
  --allocation: {types: [boolean]}
  --api: {types: [string]}
  --timeout: {types: [string], default: "300000"}
  --token: {types: [string]}
  --wait: {types: [boolean]}
  argument 1: {required: true}
token:
  --data: {types: [string]}
  --json: {types: [boolean]}
  --key: {types: [string]}
version:
  --json: {types: [boolean]}
why:
  --api: {types: [string]}
  --json: {types: [boolean]}
  --token: {types: [string]}
  argument 1: {required: true}
  argument 2: {}
