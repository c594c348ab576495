/** What a cluster finds on the internet: an ACME CA, a bucket, receivers of alerts, and a visitor. */
import { type ChildProcess, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { untilSucceeds } from '../../cluster/wait.ts'
import { exec, outputOf } from '../../testbed/exec.ts'
import type { NetBed } from '../../testbed/netbed.ts'
import { S3Server } from '../../testbed/s3-server.ts'

const host = '10.66.0.100'

export class Outside {
  readonly s3 = new S3Server(host)
  readonly acme = `https://${host}:14000/dir`
  /** The certificate of the CA's API. */
  readonly ca = join(this.s3.directory, 'api.pem')
  readonly hooks = `http://${host}:9000`
  /** The path and body of each request to `hooks`. */
  readonly received: string[] = []
  readonly #root = join(this.s3.directory, 'root.pem')
  readonly #children: ChildProcess[] = []
  readonly #server = createServer(async (request, response) => {
    this.received.push(`${request.url} ${await text(request).catch(() => '')}`)
    response.end('ok')
  })

  /** Connects this process, which must be in a sealed network, to the switch of the machines. */
  async start(network: NetBed): Promise<void> {
    const { directory: cwd } = this.s3
    const hub = network.namespaceOf(0).replace(/\d+$/, 'switch')
    const script = `ip link add eth0 type veth peer name outside netns ${hub}
      ip -n ${hub} link set outside master bridge0 up
      ip address add ${host}/24 dev eth0; ip link set eth0 up
      openssl req -x509 -nodes -subj /CN=ca -addext subjectAltName=IP:${host} -keyout api.key -out api.pem`
    await outputOf(['sh', '-ec', script], { cwd })
    const pebble = {
      listenAddress: `${host}:14000`,
      managementListenAddress: `${host}:15000`,
      certificate: 'api.pem',
      privateKey: 'api.key',
      httpPort: 80,
    }
    writeFileSync(join(cwd, 'pebble.json'), JSON.stringify({ pebble }))
    const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: '1' }
    process.once('exit', () => this.#killChildren())
    for (const line of [
      `pebble-challtestsrv -defaultIPv4=${network.options.hostOf(0)} -defaultIPv6= -http01= -https01= -tlsalpn01=`,
      'pebble -config pebble.json -dnsserver 127.0.0.1:8053',
    ]) {
      const [program, ...words] = line.split(' ')
      this.#children.push(spawn(program!, words, { cwd, env, stdio: 'ignore' }))
    }
    this.#server.listen(9000, host)
    await this.s3.start()
    const fetchRoot = [...curl(this.ca), '-f', '-o', this.#root, `https://${host}:15000/roots/0`]
    await untilSucceeds(() => outputOf(fetchRoot), 'the CA answers', 60_000)
  }

  /** Requests the shop from one ingress, over a new connection. Returns the body and the status, or the error. */
  async visit(address: string, query = ''): Promise<string> {
    const target = [
      '--resolve',
      `shop.example.com:443:${address}`,
      `https://shop.example.com/${query}`,
    ]
    const { out, err } = await exec([...curl(this.#root), '-w', ' (%{http_code})', ...target])
    return out + err
  }

  async stop(): Promise<void> {
    this.#killChildren()
    this.#server.close().closeAllConnections()
    await this.s3.stop()
  }

  #killChildren(): void {
    for (const child of this.#children) child.kill('SIGKILL')
  }
}

function curl(ca: string): string[] {
  return ['curl', '-sS', '--noproxy', '*', '--max-time', '10', '--cacert', ca]
}
