/** Sends a message in the format of its receiver. One without any problem is a test. */
import type { Finding } from '../doctor/rules/facts.ts'
import { Poster } from '../exporters/send/post.ts'
import type { Message, Send } from './notifier.ts'
import type { Receiver } from './receivers.ts'

interface Request {
  readonly url?: string
  readonly method?: 'GET'
  readonly body: string
  readonly headers: { readonly [name: string]: string }
}

type Format = (message: Message, cluster: string, url: string) => Request

const json = { 'content-type': 'application/json' }
/** ntfy turns a message of more than 4,096 bytes into an attachment. */
const ntfyBytes = 4000
/** The loss of the cluster must not resolve its alerts after Alertmanager's five minutes. */
const firesMs = 86_400_000

const formats: { readonly [type in Receiver['type']]: Format } = {
  slack: (message, cluster) => ({
    body: JSON.stringify({ text: withoutMarkup(`Starling ${cluster}\n${textOf(message)}`) }),
    headers: json,
  }),
  ntfy: (message, cluster) => ({
    body: Buffer.from(textOf(message)).toString('utf8', 0, ntfyBytes),
    headers: {
      title: `Starling ${cluster}`,
      priority: message.firing.length > 0 ? 'high' : 'default',
    },
  }),
  alertmanager({ firing, resolved }, cluster, base) {
    const url = new URL(base)
    url.pathname = url.pathname.replace(/(\/api\/v2\/alerts)?\/?$/, '/api/v2/alerts')
    const alert = ({ cause, severity, job, node, host, say, todo }: Finding, lastsMs: number) => ({
      labels: { alertname: cause, severity, cluster, job, node, host },
      annotations: { summary: say, description: todo },
      startsAt: new Date(Date.now() - 1),
      endsAt: new Date(Date.now() + lastsMs),
    })
    const alerts = [
      ...firing.map((it) => alert(it, firesMs)),
      ...resolved.map((it) => alert(it, 0)),
    ]
    return { url: url.href, body: JSON.stringify(alerts), headers: json }
  },
  heartbeat: () => ({ method: 'GET', body: '', headers: {} }),
}

export function senderFor(cluster: string): Send {
  return async (receiver, message, signal) => {
    const request = formats[receiver.type](message, cluster, receiver.url)
    const poster = new Poster({ url: request.url ?? receiver.url, method: request.method })
    const failure = await poster.post(request.body, request.headers, signal)
    poster.close()
    // The body of a refusal may repeat the secret path.
    return failure?.status ? `HTTP status ${failure.status}` : failure?.message
  }
}

function textOf({ firing, resolved }: Message): string {
  const lines = [
    ...firing.map(({ say, todo }) => `FIRING: ${say} ${todo}`),
    ...resolved.map(({ say }) => `RESOLVED: ${say}`),
  ]
  return lines.join('\n') || 'This is a test. Alerts will arrive here.'
}

/** A reason can quote a task's output, which must not become a link or a mention. */
function withoutMarkup(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('@', '@\u200b')
}
