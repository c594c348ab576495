/** Generates the page of the limits that users can reach. The values come from the code that enforces them. */

import {
  accessLimits,
  artifactLimits,
  httpLimits,
  metricLimits,
  networkLimits,
  whatIfLimits,
} from '../../node/base/limits.ts'
import { dataBytesMax } from '../../node/compat/kubernetes/objects/validation.ts'
import { largeBytes, largeBytesMax } from '../../node/compat/kubernetes/store/large-objects.ts'
import { historyLimits } from '../../node/features/history/limits.ts'
import { ingressLimits } from '../../node/features/ingress/table/limits.ts'
import { limits } from '../../protocol/base/limits.ts'
import { page, table } from './markdown.ts'

const introduction = `These are upper bounds, not tested sizes: see [Sizing](../operations/sizing.md) and
[Benchmarks](../benchmarks.md) for those. A request above a limit is rejected with an error. The [job reference](job.md)
has the range of each field. The \`limits.ts\` files in the source have the internal bounds, each with its derivation.`

const sections: { readonly [title: string]: { readonly [what: string]: string } } = {
  Cluster: {
    Nodes: count(limits.members),
    'Records (jobs, allocations, variables and so on)': count(limits.records),
    'Memory for all records, on each node': bytes(limits.replicaWeight),
    'Memory for the records that one node has written': bytes(limits.shareWeight),
    'Voters for singletons': count(limits.voters),
    Quotas: count(limits.quotas),
    'Moves in one rebalance': count(limits.rebalanceMoves),
    'Concurrent moves in a rebalance': count(limits.rebalanceParallel),
    'Connections of one agent to other agents': count(networkLimits.connections),
  },
  Jobs: {
    'Characters in a job id': count(limits.jobIdLength),
    'Size of a stored job': bytes(limits.recordBodyBytes),
    'Instances of a job': count(limits.slotsPerJob),
    'Tasks in a job': count(limits.tasksPerJob),
    'Volumes in a job': count(limits.volumesPerJob),
    'Ports of a task': count(limits.portsPerTask),
    'Files of a task': count(limits.filesPerTask),
    'Artifacts of a task': count(limits.artifactsPerTask),
    'Size of an artifact': bytes(artifactLimits.fileBytes),
    'Concurrent runs of a schedule': count(limits.activeRuns),
    'Grace period of a preempted instance': time(limits.victimGraceMs),
  },
  'Retained history': {
    'Versions of a job': count(limits.versionsPerKey),
    'Ended runs of a schedule': count(limits.endedRuns),
    'Ended instances of all batch jobs': count(limits.endedInstances),
    'Each of the four tiers of the event history': bytes(historyLimits.tierBytes),
    'Events from which a stream can resume': count(httpLimits.eventsKept),
    'Each of the two audit log files': bytes(accessLimits.auditFileBytes),
  },
  'Variables, secrets and manifests': {
    'Characters in a variable': count(limits.variableLength),
    'Variables in one request': count(limits.variablesPerChange),
    'Size of a secret': bytes(httpLimits.secretBytes),
    'Data of a Kubernetes ConfigMap or Secret': bytes(dataBytesMax),
    [`All Kubernetes objects above ${bytes(largeBytes)}`]: bytes(largeBytesMax),
  },
  'HTTP API, on each agent': {
    'Request body': bytes(httpLimits.bodyBytes),
    'Request body in YAML': bytes(httpLimits.yamlBytes),
    'Request headers': bytes(httpLimits.headerBytes),
    'Client connections': count(httpLimits.connections),
    'Items in a page, by default': count(httpLimits.pageItems),
    'Items in a page, at most': count(httpLimits.pageItemsMax),
    'Pending writes': count(limits.pendingWrites),
    'Event streams': count(httpLimits.eventClients),
    'Concurrent log requests': count(httpLimits.logReaders),
    '`exec` sessions': count(httpLimits.execSessions),
    '`port-forward` connections': count(httpLimits.forwardedConnections),
    '`cp` transfers': count(httpLimits.copies),
    'Time for a what-if prediction': time(whatIfLimits.timeMs),
    'Jobs in the metrics': count(metricLimits.jobs),
    'Running tasks in the metrics': count(metricLimits.tasks),
  },
  'Tokens and rate limits': {
    'Access tokens': count(limits.accessTokens),
    'Tokens that one token can create': count(limits.tokensPerToken),
    'Folders of a token': count(limits.foldersPerToken),
    'Join tokens': count(limits.joinTokens),
    'Uses of a join token': count(limits.joinTokenUses),
    'Requests of an access token, on each agent': rate(accessLimits.requests),
    'Writes, `exec` and `cp` of an access token, on each agent': rate(accessLimits.auditedRequests),
    'Concurrent requests of an access token, on each agent': count(accessLimits.openRequests),
    'Invalid tokens from one address': rate(accessLimits.guesses),
  },
  'Ingress, in each proxy process': {
    'Connections at each address': count(ingressLimits.connections),
    'Concurrent requests and WebSockets': count(ingressLimits.requests),
    'Concurrent requests of one route': count(ingressLimits.requestsPerRule),
    'Streams in an HTTP/2 connection': count(ingressLimits.streams),
    'Request headers': bytes(ingressLimits.headerBytes),
    'Time for the TLS handshake, and for the request headers': time(ingressLimits.headMs),
    'Idle time of a keep-alive connection': time(ingressLimits.keepAliveMs),
    'Retries of an idempotent request': count(ingressLimits.retries),
    'Body of a request that can be retried': bytes(ingressLimits.replayBytes),
  },
}

export function limitsReference(): string {
  const tables = Object.entries(sections).flatMap(([title, rows]) => [
    `## ${title}`,
    table(['What', 'Limit'], Object.entries(rows)),
  ])
  return page('Limits', 'the limits.ts files', [introduction, ...tables])
}

function count(value: number): string {
  return value.toLocaleString('en-US')
}

function bytes(value: number): string {
  const power = Math.floor(Math.log2(value) / 10)
  return `${count(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB'][power]}`
}

function time(ms: number): string {
  return `${count(ms / 1000)} s`
}

function rate({ perSecond, burst }: { perSecond: number; burst: number }): string {
  return `${count(perSecond)} per second, with a burst of ${count(burst)}`
}
