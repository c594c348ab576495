/** What is to be known of a node besides its load: where it is, what it runs, its clock and its labels. */
import type { Node } from '../../api/nodes.ts'
import { describePolicy } from '../../tasks/runtime/policy/settings.ts'
import { clockInWords } from '../nodes/clock.ts'
import { versionInWords } from '../nodes/version.ts'
import { Section } from '../parts/section.tsx'
import { Labels } from './labels.tsx'

const runtimes = { process: 'process', docker: 'Docker' }

export function Facts({ node }: { node: Node }) {
  const { id, address, version, clockAheadMs, conditions = [] } = node
  const runs = node.runtimes.map((runtime) => runtimes[runtime]).join(', ')
  return (
    <Section title="Details">
      <dl class="facts">
        <dt>Labels</dt>
        <dd>
          <Labels node={node} />
        </dd>
        <dt>Address</dt>
        <dd>{address || 'unknown'}</dd>
        <dt>Runtimes</dt>
        <dd>{runs || 'none available'}</dd>
        <dt>Policy</dt>
        <dd>{describePolicy(node.policy)}</dd>
        <dt>Clock</dt>
        <dd class={clockAheadMs ? 'waiting' : ''}>{clockInWords(node)}</dd>
        <dt>Agent</dt>
        <dd>{version === '' ? 'unknown' : versionInWords(node)}</dd>
        <dt>ID</dt>
        <dd class="mono">{id}</dd>
        {conditions.length > 0 && (
          <>
            <dt>Conditions</dt>
            <dd>
              {conditions.map(({ code, message, remedy }) => (
                <p key={message}>
                  <span class="mono">{code}</span>: {message}. <span class="quiet">{remedy}</span>
                </p>
              ))}
            </dd>
          </>
        )}
      </dl>
    </Section>
  )
}
