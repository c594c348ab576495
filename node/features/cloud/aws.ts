/**
 * Asks the metadata service of Amazon EC2 in version 2, and calls `DescribeInstances` with the role of the instance.
 * The variables that name other endpoints are those of Amazon's own tools.
 */
import type { Infer } from '../../../protocol/base/schema.ts'
import { having, unlimitedText } from '../../base/json/shapes.ts'
import type { Cloud } from './cloud.ts'
import { ask, readAnswer, type Service } from './request.ts'

const metadata: Service = {
  name: 'the AWS metadata service',
  advice:
    'check that this is an EC2 instance with IMDS on, and with a hop limit of 2 for a container',
  isMetadata: true,
}

const role: Service = {
  name: "the AWS metadata service, asked for the instance's role,",
  advice: 'give the instance a profile whose role allows ec2:DescribeInstances',
  isMetadata: true,
}

const api: Service = {
  name: 'the EC2 API',
  advice:
    "check that the instance's role allows ec2:DescribeInstances, and that its clock is correct",
  isMetadata: false,
}

export const aws: Cloud = {
  async describe() {
    const { read } = await openSession()
    const isSpot = (await read('instance-life-cycle')) === 'spot'
    return {
      region: await read('placement/region'),
      zone: await read('placement/availability-zone'),
      type: await read('instance-type'),
      ...(isSpot && { spot: { noticeMs: 120_000, isEnding } }),
    }
  },

  async *machinesWith(tag) {
    const { read, credentials } = await openSession()
    const [region, keys] = [await read('placement/region'), await credentials()]
    const [key, ...value] = tag.split('=')
    const query = new URLSearchParams({
      ...{ Action: 'DescribeInstances', Version: '2016-11-15', MaxResults: '200' },
      ...{ 'Filter.1.Name': `tag:${key}`, 'Filter.1.Value.1': value.join('=') },
      ...{ 'Filter.2.Name': 'instance-state-name', 'Filter.2.Value.1': 'running' },
    })
    const { readInstances } = await import('./aws-instances.ts')
    for (;;) {
      const { addresses, next } = readInstances(await askApi(region, keys, query))
      yield addresses
      if (next === undefined) return
      query.set('NextToken', next)
    }
  },
}

async function isEnding(): Promise<boolean> {
  const { read } = await openSession()
  return (await read('spot/instance-action', { ifMissing: '' })) !== ''
}

const credentialsSchema = having({
  AccessKeyId: unlimitedText,
  SecretAccessKey: unlimitedText,
  Token: unlimitedText,
})
type Credentials = Infer<typeof credentialsSchema>

/** Version 2 of the metadata service answers only those who have asked it for a token. */
async function openSession() {
  const given = process.env.AWS_EC2_METADATA_SERVICE_ENDPOINT ?? 'http://169.254.169.254'
  const base = `${given.replace(/\/$/, '')}/latest`
  const ttl = { 'x-aws-ec2-metadata-token-ttl-seconds': '60' }
  const token = await ask(metadata, `${base}/api/token`, { method: 'PUT', headers: ttl })
  const headers = { 'x-aws-ec2-metadata-token': token }
  return {
    read: (path: string, options: { ifMissing?: string } = {}) =>
      ask(metadata, `${base}/meta-data/${path}`, { headers, ...options }),
    async credentials() {
      const roles = `${base}/meta-data/iam/security-credentials/`
      const name = (await ask(role, roles, { headers })).trim()
      return readAnswer(role, await ask(role, roles + name, { headers }), credentialsSchema)
    },
  }
}

async function askApi(region: string, keys: Credentials, query: URLSearchParams): Promise<string> {
  const { default: aws4 } = await import('aws4')
  const endpoint = process.env.AWS_ENDPOINT_URL_EC2 ?? `https://ec2.${region}.amazonaws.com`
  const { origin, host } = new URL(endpoint)
  const { AccessKeyId: accessKeyId, SecretAccessKey: secretAccessKey, Token: sessionToken } = keys
  const { path, headers = {} } = aws4.sign(
    { service: 'ec2', region, host, path: `/?${query}` },
    { accessKeyId, secretAccessKey, sessionToken },
  )
  return await ask(api, origin + path, { headers: headers as { [name: string]: string } })
}
