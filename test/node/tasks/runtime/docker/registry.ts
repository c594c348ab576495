/** As much of a registry as a real engine needs for a pull. Each name has an image without a program. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'

export const password = 'correct:horse>>??'
export const login = Buffer.from(`deploy:${password}`).toString('base64')
const type = 'application/vnd.docker.distribution.manifest.v2+json'
const indexType = 'application/vnd.docker.distribution.manifest.list.v2+json'
export const ownArchitecture = process.arch === 'x64' ? 'amd64' : process.arch

/** While `status` is set, every registry answers with it. `requests` counts what they were asked. */
export const outage: { status: number | undefined; requests: number } = {
  status: undefined,
  requests: 0,
}

/** The end of each layer is sent when `held` resolves. The image `platforms` is also for s390x. */
export async function startRegistry(names: readonly string[], held?: Promise<void>) {
  const contents = new Map<string, Buffer>()
  for (const name of names) await (name === 'platforms' ? addIndex : addImage)(name, contents)
  const server = createServer(async ({ url = '', headers }, response) => {
    outage.requests += 1
    if (outage.status !== undefined) return void response.writeHead(outage.status).end()
    if (headers.authorization !== `Basic ${login}`) {
      response.writeHead(401, {
        'www-authenticate': 'Basic realm="test"',
        'content-type': 'application/json',
      })
      return void response.end('{"errors":[{"code":"UNAUTHORIZED","message":"who are you"}]}')
    }
    const content = contents.get(url) ?? contents.get(url.split('/').at(-1)!)
    if (content === undefined) return void response.writeHead(404).end()
    response.writeHead(200, {
      'content-type': content.includes(indexType) ? indexType : type,
      'content-length': content.length,
    })
    response.write(content.subarray(0, -1))
    if (content.length > 1e6) await held
    response.end(content.subarray(-1))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function addIndex(name: string, contents: Map<string, Buffer>): Promise<void> {
  const manifests = [await addImage(name, contents), await addImage(name, contents, 's390x')]
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: indexType, manifests }))
  contents.set(`sha256:${createHash('sha256').update(index).digest('hex')}`, index)
  contents.set(`/v2/${name}/manifests/latest`, index)
}

async function addImage(
  name: string,
  contents: Map<string, Buffer>,
  architecture: string = ownArchitecture,
): Promise<object> {
  const add = (mediaType: string, content: Buffer) => {
    const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`
    contents.set(digest, content)
    return { mediaType, size: content.length, digest }
  }
  const json = (value: object) => Buffer.from(JSON.stringify(value))
  const archive = pack()
  // The containerd image store reports progress by the MiB.
  archive.entry({ name }, randomBytes(2e6))
  archive.finalize()
  const layer = add('application/vnd.docker.image.rootfs.diff.tar.gzip', await buffer(archive))
  const rootfs = { type: 'layers', diff_ids: [layer.digest] }
  const config = add(
    'application/vnd.docker.container.image.v1+json',
    json({ os: 'linux', architecture, config: {}, rootfs }),
  )
  const manifest = json({ schemaVersion: 2, mediaType: type, config, layers: [layer] })
  contents.set(`/v2/${name}/manifests/latest`, manifest)
  return { ...add(type, manifest), platform: { os: 'linux', architecture } }
}
