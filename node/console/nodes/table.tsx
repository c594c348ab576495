/** All nodes as a table, the worst first. */

import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { address, linkTo, setQuery } from '../data/address.ts'
import type { Dimension } from '../data/amounts.ts'
import { onceDrawn } from '../parts/once-drawn.ts'
import { Bar } from '../parts/quantity.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import { clockInWords } from './clock.ts'
import { conditionOf } from './condition.ts'
import { matcherOf, type Sorting, sortingOf, sortNodes } from './order.ts'
import { quantityOfNode } from './totals.ts'

export function NodeTable({ nodes }: { nodes: readonly Node[] }) {
  const { query } = address.value
  const [text, by] = [query.get('find') ?? '', sortingOf(query.get('sort'))]
  const rows = useMemo(() => {
    const matches = matcherOf(text)
    return sortNodes(matches ? nodes.filter(matches) : nodes, by)
  }, [nodes, text, by])
  const hasGpus = nodes.some(({ capacity }) => capacity.gpu > 0)
  return (
    <Section
      title={text === '' ? 'All nodes' : counted(rows.length, 'node')}
      note="used / reserved"
      more={<Find text={text} />}
    >
      <table class="fixed dense nodes" aria-rowcount={rows.length}>
        <Heads>
          <Head by="worst" now={by} class="shape" label="State" />
          <Head by="name" now={by}>
            Node
          </Head>
          <Head by="memory" now={by} class="amount">
            Memory
          </Head>
          <Head by="cpu" now={by} class="amount wide">
            CPU
          </Head>
          <Head by="disk" now={by} class="amount wide">
            Disk
          </Head>
          {hasGpus && <th class="amount wide">GPU</th>}
          <Head by="instances" now={by} class="r wide count">
            Instances
          </Head>
          <Head by="clock" now={by} class="r wide clock">
            Clock
          </Head>
        </Heads>
        <RowsInView
          items={rows}
          row={({ node }) => <Row key={node.id} node={node} hasGpus={hasGpus} />}
        />
      </table>
      {rows.length === 0 && <p class="quiet none">No nodes match “{text}”.</p>}
    </Section>
  )
}

function Find({ text }: { text: string }) {
  return (
    <input
      type="search"
      value={text}
      maxLength={200}
      placeholder="Filter nodes"
      aria-label="Filter by name, state or label"
      onInput={({ currentTarget }) => setQuery({ find: currentTarget.value })}
    />
  )
}

interface HeadProps {
  readonly by: Sorting
  readonly now: Sorting
  readonly class?: string
  readonly label?: string
  readonly children?: ComponentChildren
}

function Head({ by, now, class: look, label, children }: HeadProps) {
  const isNow = by === now
  const order = by === 'name' ? 'ascending' : 'descending'
  return (
    <th class={look} aria-sort={isNow ? order : undefined}>
      <button
        type="button"
        aria-label={label}
        onClick={() => setQuery({ sort: by === 'worst' ? '' : by })}
      >
        {children}
        <span aria-hidden="true">{isNow ? (by === 'name' ? '↑' : '↓') : ''}</span>
      </button>
    </th>
  )
}

const Row = onceDrawn(({ node, hasGpus }: { node: Node; hasGpus: boolean }) => {
  const { state, text } = conditionOf(node)
  return (
    <tr>
      <StateCell state={state} />
      <td class="name">
        <a href={linkTo('nodes', node.name)}>
          <b>{node.name}</b>
        </a>
        <span class={state}>{text}</span>
      </td>
      <Amount node={node} of="memory" />
      <Amount node={node} of="cpu" class="wide" />
      <Amount node={node} of="disk" class="wide" />
      {hasGpus && <Amount node={node} of="gpu" class="wide" />}
      <td class="r wide">{node.instances}</td>
      <td class={`r wide ${node.clockAheadMs ? 'waiting' : 'quiet'}`}>{clockInWords(node)}</td>
    </tr>
  )
})

function Amount({ node, of, class: look = '' }: { node: Node; of: Dimension; class?: string }) {
  const isThere = node.capacity[of] > 0 && node.state !== 'down'
  const quantity = quantityOfNode(node, of)
  return (
    <td class={look}>
      {isThere && (
        <span class="mini">
          <Bar {...quantity} />
          <span>
            {quantity.used} / {quantity.allocated} %
          </span>
        </span>
      )}
    </td>
  )
}
