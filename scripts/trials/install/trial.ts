/** Makes a release, and installs its files as an operator would. `stories.sh` has what happens in the machines. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { root } from '../../cluster/checkout.ts'
import { startEngine } from '../../testbed/docker-engine.ts'
import {
  files,
  freshRoot,
  inDirectory,
  machineScript,
  prepare,
  type System,
  shell,
  withMachines,
} from './bed.ts'
import { tryAnsible, tryCloudInit } from './provisioning.ts'

const stem = `${files}/0.0.1/starling-0.0.1-linux`

const story = (name: string, system?: System) => () =>
  withMachines(
    1,
    (at) => shell(`${machineScript} enter ${at}/m1 bash /trial/stories.sh ${name}`),
    system,
  )

const parts: { readonly [name: string]: () => void | Promise<void> } = {
  lint: () => inDirectory(lint),
  deb: story('deb'),
  single: story('single_file'),
  unprivileged: story('unprivileged'),
  rpm: () => inDirectory(tryRpm),
  image: () => inDirectory(tryImage),
  arm64: () => inDirectory(tryArm),
  mesh: () => inDirectory((at) => tryVirtual(at, 'mesh')),
  ansible: tryAnsible,
  'cloud-init': tryCloudInit,
}

/** This is a trial of its own, because it needs Ubuntu's archive and keys. */
export async function tryInstallOnUbuntu(): Promise<boolean> {
  prepare()
  await story('deb', 'ubuntu')()
  return true
}

export async function tryInstall(): Promise<boolean> {
  prepare()
  const only = new RegExp(process.env.ONLY ?? '')
  const attempt = async (name: string, part: () => void | Promise<void>) => {
    if (!only.test(name)) return true
    try {
      await part()
      process.stdout.write(`ok   all of ${name}\n`)
      return true
    } catch (error) {
      process.stdout.write(`FAIL ${name}: ${(error as Error).message}\n`)
      return false
    }
  }
  // The emulator takes as long as all other parts together, so it runs beside them.
  const virtual = attempt('reboot', () => inDirectory((at) => tryVirtual(at, 'reboot')))
  const outcomes: boolean[] = []
  for (const [name, part] of Object.entries(parts)) outcomes.push(await attempt(name, part))
  return (await virtual) && outcomes.every(Boolean)
}

function lint(directory: string): void {
  const machine = freshRoot(directory, 'lint')
  const script = `
    shellcheck scripts/install.sh scripts/release/{starling-service,*.sh} scripts/trials/install/*.sh
    terraform fmt -check -diff -recursive scripts/deploy
    (cd scripts/deploy/ansible && ansible-lint --offline --profile production)
    lintian --fail-on error,warning ${stem}-x64.deb
    cp ${stem}-x64.deb ${machine}/starling.deb
    chroot ${machine} dpkg --install starling.deb
    chroot ${machine} systemd-analyze verify starling.service 2>&1 | diff /dev/null -`
  shell(script)
}

/** The root has nothing but busybox, so the scripts of the package cannot lean on bash or on GNU's programs. */
function tryRpm(directory: string): void {
  const rpm = `rpm --root ${directory} --nodeps`
  const script = `
    mkdir bin dev && mknod dev/null c 1 3
    cp "$(command -v busybox)" bin/ && chroot . /bin/busybox --install -s /bin
    ${rpm} --install ${stem}-x64.rpm
    test "$(readlink opt/starling/current)" = /usr/lib/starling/0.0.1
    ${rpm} --verify starling
    test "$(usr/lib/starling/0.0.1/bin/starling version)" = 0.0.1
    ${rpm} --upgrade ${files}/0.0.2/*.rpm
    test "$(readlink opt/starling/current)" = /usr/lib/starling/0.0.2
    ${rpm} --erase starling
    find . -path '*starling*' | diff - <(ls -d ./etc/starling{,/agent.yaml})`
  shell(script, directory)
}

function tryImage(directory: string): void {
  const engine = startEngine({ isolated: true })
  const script = `
    export DOCKER_SOCKET=${engine.socketPath} DOCKER_HOST=unix://${engine.socketPath}
    export STARLING_VERSION=0.0.1 STARLING_DATA=${directory}/data
    compose() { docker-compose --file ${files}/0.0.1/compose.yaml "$@"; }
    starling() { docker exec --interactive starling-agent-1 starling "$@"; }
    mkdir data
    mount --bind --make-shared data data
    trap 'compose logs --tail 20; umount -l data' EXIT
    ip netns exec ${engine.namespace} sysctl -q net.ipv4.ip_forward=1
    docker load --input ${stem}-x64.image.tar.gz
    compose up --detach
    for _ in $(seq 120); do starling nodes 2>/dev/null && break; sleep 1; done
    printf swordfish | starling secret set password
    starling run - --wait <${import.meta.dirname}/container.yaml
    docker ps --format '{{.Image}}' | grep busybox
    starling exec web -- sh -c 'printf "GET /password HTTP/1.0\\r\\n\\r\\n" | nc web 80' | grep swordfish
    compose down
    test -z "$(docker ps --all --quiet)"`
  try {
    shell(script, directory)
  } finally {
    engine.down()
  }
}

/** An emulator runs Node.js of the single file with the libraries of the image. The agent opens its database. */
function tryArm(directory: string): void {
  const script = `
    sh ${stem}-arm64.run --unpack tree
    mkdir root && tar -xzOf ${stem}-arm64.image.tar.gz ./layer.tar | tar -x -C root
    cp "$(command -v qemu-aarch64-static)" root/qemu && mv tree root/ && mkdir -p root/{dev,proc}
    unshare --net --pid --fork --kill-child --mount-proc=root/proc bash -ec '
      ip link set lo up
      chroot root /qemu /tree/bin/node /tree/dist/node/main.js agent --runtime process --names off --data /data &
      for _ in $(seq 120); do ${root}/scripts/starling nodes 2>/dev/null | grep alive && exit; sleep 1; done
      exit 1'`
  shell(script, directory)
}

async function tryVirtual(directory: string, name: string): Promise<void> {
  const machine = freshRoot(directory, 'virtual')
  const script = `${machineScript} virtual ${machine} ${files} ${name} | tee log | sed -u 's/^/${name}: /'`
  await once(spawn('bash', ['-c', script], { cwd: directory, stdio: 'inherit' }), 'exit')
  shell(`grep -q 'the story has ended' log`, directory)
}
