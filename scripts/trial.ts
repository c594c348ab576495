/** `node scripts/trial.ts NAME`: see the usage. What is here takes too long for `npm test`. */

import { commandLine, wrongUsage } from './command-line.ts'
import { trials } from './qualification/trials.ts'

const usage = `node scripts/trial.ts ${Object.keys(trials).join('|')}

kafka: a client writes all the time, while each instance is killed with its machine, drained, moved and
  upgraded. It fails if a write was lost that had been confirmed.
postgres: the same with a primary and its replica, which must get no traffic during a slow promotion. At the end all
  machines stop, and all start but that of the primary. It fails if the replica, which lacks rows by then, takes writes.
cassandra, hdfs: the same with these. Cassandra's driver has no wheel for Python 3.15, so .python-version selects 3.14.
kafka-scaling, cassandra-scaling: the service grows to four instances, shrinks to three and restarts, with the mesh and
  process isolation. It fails if a write fails or is lost. It needs root.
kafka-upgrade, cassandra-upgrade, hdfs-upgrade, postgres-upgrade, spark-upgrade: the service gets a new version,
  in three zones and with authentication. Then a machine dies, and is replaced. A network partition also isolates the
  PostgreSQL primary. They need root. HDFS also needs Java, and PostgreSQL pgbouncer.
isolated-hadoop: HDFS and YARN run in an isolated folder, and a machine dies during a MapReduce job. It needs root.
isolated-stores: Kafka and Cassandra run in an isolated folder. It needs root.
backups: PostgreSQL, alone and with a replica, is backed up to S3 while it takes writes. Its cluster is destroyed, and a
  new one must have the rows. It needs scripts/testbed/install-rclone.sh.
production: the commands of docs/guides/production.md run on three machines with the mesh and Docker. A bad release must
  cost no request. Then all three are destroyed, and new ones must serve the same rows. It needs root, the packages that
  the page installs, pebble, psql, curl, busybox and scripts/testbed/install-rclone.sh.
data: HDFS, ZooKeeper, Cassandra, Spark, YARN and Flink run together beside a web service. They work while one machine
  dies and another is replaced, and after an upgrade. It needs root, curl, FUSE and 14 GB of memory.
signatures: a node with --image-keys gets images that cosign has signed in both of its formats, and forged ones, from a
  real registry. It needs root, docker, docker-registry and micromamba, and keeps cosign in .starling/clients/.
join: thirty machines, or as many as $MACHINES says, join by a loop over the line of starling join-command. Then
  some try what cannot work, and both sides have to say why. A lost cluster is restored from its backup, and a spot
  machine drains. It needs root, curl and nft.
catching-up: a node joins 10,000 jobs. It fails unless it reaches services by name before it has half of them, or if DNS
  denies one. It needs root and python3.
mesh: two public nodes and two behind NAT switch the mesh on, and keep connections open through restarts, outages and
  lost relays, also with random ports and without UDP. PostgreSQL and Kafka run across the NATs. Then throughput and
  memory are measured. It needs root, nft, conntrack, WireGuard, tcpdump, nmap, iperf3, and what kafka and postgres
  need. $ONLY selects among faults, databases and cost by a pattern.
keys: the cluster's key is rotated and a node is revoked, while a service gets 1,000 requests a second and the APIs 50.
  It fails if one of them fails elsewhere than on that node. Then both sides of a partition rotate. It needs root.
peers: a member that holds the key attacks an agent in many ways. It fails if the agent ends, takes 300 MiB, stops its
  task, is declared dead or hears of no new job afterwards. It needs Linux. $ONLY selects attacks by a pattern.
install: a release is made and linted. Its files are installed, upgraded and removed in machines with Debian,
  one of them virtual. It needs root, what release.ts needs, systemd-nspawn, qemu-system-x86_64, qemu-aarch64-static,
  rpm, dockerd, docker-compose 2 or later, ansible-playbook, dpkg-scanpackages, shellcheck, lintian, ansible-lint and
  terraform.
  $ONLY selects parts by a pattern, and with $REUSE set it takes the releases of the last trial.
install-ubuntu: the same with the deb on Ubuntu 24.04. It needs root, what release.ts needs, systemd-nspawn, mmdebstrap,
  and Ubuntu's keys in /usr/share/keyrings/ubuntu-archive-keyring.gpg.
new-user: an ordinary user on a minimal Debian 12 runs npm start and npm test, and installs from the package and from
  a git URL. It uses the last commit, and needs root and mmdebstrap.
servers: the deb is installed with the mesh on two emulated Debian machines, one with ufw and one with firewalld. All
  kinds of tasks call each other. Then come an upgrade, a restart of Docker, a reboot with PostgreSQL, a purge and the
  tests of the container runtime. It needs root, mmdebstrap, qemu-system-x86_64, ssh, curl, busybox and 8 GB of memory.
  $ONLY selects among network, upgrade, docker, reboot, nftables, purge and runtime by a pattern.
upgrade: four machines under load go from an earlier commit ($BEFORE) to this one and to a made-up next one, and back.
  It fails if a task is restarted, a request fails or a job is lost. It needs root, systemd-nspawn, mmdebstrap and dpkg.
disasters: a node, a rack, the majority and at last all machines are lost, and the commands in docs/operations/
  are run as they stand there. It needs root, systemd-nspawn and mmdebstrap. With $REUSE set it takes its last release.
doctor: a cluster of three machines is broken and mended in many ways, and starling doctor has to name the cause and
  the cure of each. It needs root and nft. $ONLY selects causes by a pattern.
charts: helm installs each chart in the directory $CHARTS with its default values. With kube-prometheus-stack and
  argo-cd among them, memory and stalls are measured. It needs root and scripts/testbed/install-kubernetes.sh.
  $ONLY selects charts, or cost, by a pattern. With $WARNINGS set it prints those too.
clients: kubectl's streams, helm 3 and 4, and the libraries for Python and JavaScript use three machines over TLS. Then
  their agent is killed. It needs root, docker, micromamba and pip, and keeps the clients in .starling/clients/.
dcos: the command line of DC/OS, Prometheus, and libraries for Python and JavaScript use two agents. One app is changed
  through Marathon, kubectl and starling run in turn. It needs kubectl, micromamba and pip, and keeps the clients in
  .starling/clients/. The part with containers needs root and docker. With a checkout of marathon-lb in $MARATHON_LB it
  also tries that with haproxy. $ONLY selects parts by a pattern.
mesos: frameworks in Python, JavaScript and Java run tasks on three machines, and the agent that holds their streams is
  killed. Then a framework and the work of five other doors fill one cluster, within quotas. It needs root, docker,
  kubectl, Chromium, a built console, curl, micromamba, pip, mvn and Java 25. It keeps the clients in
  .starling/clients/. $ONLY selects among failover and mixed by a pattern.
compose: a Compose stack is built, runs on two machines, is changed and is taken down. It needs root and docker.
imports: a Compose stack and converted Nomad jobs use project files, consent, bound ports, networks, shared directories
  and templates on two machines with the mesh on. It needs root, docker, nft and curl. $ONLY selects compose, nomad
  or connect.
  With FIREWALL=on the engines publish ports by iptables, and not only by their proxy.
import-count: plans each Compose file and Nomad job below the directory $FILES at an agent with the mesh on, and counts
  those without an obstacle. $LIST may name a file with their paths, one on each line. It needs root, docker and nft.
pods: kubectl runs the guestbook, a shop, and pods with each kind of volume, probe and security context, in containers
  on three machines. It needs root, kubectl and Go, with which it builds the program of all images.
kubectl: a real kubectl works with five agents and a Docker engine, and goes on when its agent is killed. It needs
  root, and takes the program that $KUBECTL names, or the one on the PATH. $ONLY selects stories by a pattern.
rbac: kubectl and helm try roles, bindings and service accounts, also from within a pod. It needs root, docker, a
  kubectl of 1.28 or later ($KUBECTL), and helm ($HELM).
operator: two pods of an operator on controller-runtime go through 20 faults from $SEED (1), on three machines with the
  mesh on. After each it must converge, and its informer caches must equal a new list. It needs root,
  docker, nft, WireGuard, curl, openssl and Go. $ONLY selects faults by a pattern, as in "pause|partition".
operators: the operator of dask-kubernetes and a kopf operator with webhooks run as pods on three machines. Their agent
  is killed, and then their node is lost. It needs root, docker, openssl, micromamba and Debian's python3 with pip, and
  keeps the programs in .starling/clients/.
cert-manager: it is built from the checkout in $CERT_MANAGER, and gets a certificate from Pebble, which three ingresses
  must serve. It needs what operator needs, pebble, and the programs of scripts/testbed/install-kubernetes.sh.
cloudnative-pg: it is built from its Go module and runs three instances. The primary's machine dies, and no committed
  row may be lost. It needs the same, with Debian's postgresql in place of pebble.
outlets: three machines send events, logs and traces to real receivers while agents die, and starling forward follows
  a container. It needs root, docker, curl, openssl, pip, rsyslog with rsyslog-gnutls, and Go, with which it builds
  VictoriaLogs and the OpenTelemetry Collector into .starling/clients/. $ONLY selects parts by a pattern.
autoscale: requests go from 10 to 1,000 a second and back, through both proxies and the address of a service. It fails
  if the instances take more than 15 s, flap, or fail a request. Then come CPU with kubectl, a queue, a query, and
  pools. It needs root, nginx, haproxy, kubectl, redis-server and prometheus. $ONLY selects among load, kubectl, sources
  and pools by a pattern. With SERVER=node the instances are of Node.js, which needs a calm machine.
  With CONNECTIONS=new each request to the address of the service has a connection of its own.
resources: processes and containers open device files that are made on the spot, and get cores of their own. Then a web
  job answers beside a batch that takes every core, $ROUNDS times (5) with each protection. It needs root, docker,
  chrt, taskset, two cores and a calm machine. $ONLY selects among devices and latency by a pattern.
rebalance: a sixth agent joins five full ones, and a client asks all instances while they are rebalanced. Then a
  rebalance is cancelled, and the agent is killed that was asked for another one. It needs python3.
rebalance-sim: 1,000 simulated members are rebalanced, or as many as $MEMBERS says. A sixth of them is empty.
ingress [MINUTES]: haproxy, caddy, nginx and traefik serve what \`starling routes --config\` makes. Then the built-in
  proxy and HAProxy outlive their agent, get certificates from pebble, and carry $RATE requests a second (100) through
  MINUTES (30) of roll-outs, drains and deaths. It needs root, openssl, and these programs with pebble-challtestsrv on
  the PATH. $ONLY selects among configs, life, acme and load by a pattern, as in "load built-in".
linearizable [--minutes N]: clients read, write and compare-and-set variables with a quorum at five agents, through N
  minutes (10) of partitions, kills, freezes, clock jumps and voter changes. Porcupine must accept the history, and
  reject that of a release without quorum requests. It needs root and Go, and keeps the histories in
  .starling/linearizable/. $ONLY selects among current and earlier by a pattern.
linearizable-sim: the same with whole cores in virtual time, for $SEEDS seeds (1000) from $SEED (1). It needs Go.
services: Traefik, Prometheus and three Patronis run as pods on three machines with the mesh on, and their agents are
  killed. It fails unless requests are spread, all targets are up, and the Services follow each failover. It needs root,
  docker, nft, WireGuard, curl and micromamba, and keeps the programs in .starling/clients/. $ONLY selects among traefik
  and patroni by a pattern.
leaders: two Patronis and two kube-controller-managers, each at its own agent, go through ten partitions. It fails if
  two lead at once, or if the majority gets no leader. It needs root and micromamba, and keeps the programs in
  .starling/clients/, which the user nobody must be able to read.
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: { minutes: { type: 'string' } },
})
const [name = '', minutes = values.minutes] = positionals
if (!Object.hasOwn(trials, name)) wrongUsage(usage, `there is no trial of ${name || 'nothing'}`)
if (minutes !== undefined && !(Number(minutes) > 0))
  wrongUsage(usage, `${minutes} is no number of minutes`)
process.exitCode = (await trials[name]!(minutes === undefined ? undefined : Number(minutes)))
  ? 0
  : 1
