/**
 * Measures the latency of sequential writes on three agents, beside that of transactions on three etcd members.
 *
 * Both clusters run all the time, on the same disk. The kinds of writes take turns in short blocks, so that a change in
 * the machine's load affects all of them. The blocks go round the nodes, since etcd's leader answers sooner than its
 * followers do.
 */
import { LocalCluster } from '../../cluster/cluster.ts'
import { atMost, type Figure, median, percentile } from '../figure.ts'
import { Etcd } from './etcd.ts'
import { Variable } from './variable.ts'

const nodes = 3
const writesPerBlock = 100
const warmUpBlocks = 9

interface Series {
  readonly name: string
  readonly write: (node: number, value: string) => Promise<void>
  /** The milliseconds of each write, by node. */
  readonly times: number[][]
}

function series(name: string, write: Series['write']): Series {
  return { name, write, times: Array.from({ length: nodes }, () => []) }
}

/** @param rounds How many blocks of each kind each node gets. */
export async function benchQuorum(etcdProgram: string, rounds: number): Promise<Figure[]> {
  const cluster = await LocalCluster.start({ agents: nodes })
  const etcd = new Etcd()
  const variables = [new Variable('quorum'), new Variable('conditional'), new Variable('plain')]
  const writeOf = (index: number): Series['write'] => {
    return (node, value) => variables[index]!.write(cluster.agents[node]!.api, value)
  }
  const quorum = series('quorum compare-and-set', writeOf(0))
  const reference = series('etcd transaction', (node, value) => etcd.compareAndSet(node, value))
  // An agent skips the prepare phase only if it has made the last write.
  const moving = new Variable('quorum', 'moving')
  variables.push(moving)
  let turn = 0
  const all = [
    reference,
    quorum,
    series('conditional write', writeOf(1)),
    series('plain write', writeOf(2)),
    series('quorum write at another node each time', (_node, value) =>
      moving.write(cluster.agents[turn++ % nodes]!.api, value),
    ),
  ]
  try {
    await etcd.start(etcdProgram)
    for (let block = 0; block < warmUpBlocks + rounds * nodes; block++)
      for (const each of all) {
        const times = await timeBlock(each, block)
        if (block >= warmUpBlocks) each.times[block % nodes]!.push(...times)
      }
    const ratio = atMost(2, {
      name: 'quorum compare-and-set / etcd transaction',
      value: median(quorum.times.flat()) / median(reference.times.flat()),
      unit: 'times',
      note: `medians of all nodes; etcd's leader is node ${(await etcd.leader()) + 1}`,
    })
    return [...all.map(figureOf), ratio]
  } finally {
    for (const variable of variables) variable.close()
    etcd.stop()
    await cluster.stop()
  }
}

async function timeBlock({ write }: Series, block: number): Promise<number[]> {
  const times: number[] = []
  for (let i = 0; i < writesPerBlock; i++) {
    const startedAt = performance.now()
    await write(block % nodes, `value-${block}-${i}`)
    times.push(performance.now() - startedAt)
  }
  return times
}

function figureOf({ name, times }: Series): Figure {
  const all = times.flat()
  const byNode = times.map((each) => median(each).toFixed(2)).join(', ')
  const note = `${all.length} writes, p99 ${percentile(all, 99).toFixed(1)} ms, by node ${byNode} ms`
  return { name: `${name}, median`, value: median(all), unit: 'ms', note }
}
