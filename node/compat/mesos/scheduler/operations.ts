/** The calls about the statuses of operations. */
import { commandOf } from '../../../../protocol/frameworks/changes.ts'
import {
  type Operation,
  operationName,
  operationsIn,
  operationsPerFramework,
} from '../../../../protocol/frameworks/operations.ts'
import { put, stored } from '../../../../protocol/frameworks/records.ts'
import { Refusal } from '../../shared/refusal.ts'
import { shownOperation } from '../translate/reserved.ts'
import type { OfferOperation, OperationStatus } from '../wire/messages.ts'
import { type Call, write } from './call.ts'

function tell({ stream }: Call, status: OperationStatus): void {
  stream.send({ type: 'UPDATE_OPERATION_STATUS', update_operation_status: { status } })
}

/** Tells of an operation that has changed nothing, if it has an id. That is sent once, and is not acknowledged. */
export function tellRefusal(
  call: Call,
  { id }: OfferOperation,
  status: Pick<OperationStatus, 'state' | 'message' | 'agent_id'>,
): void {
  if (id !== undefined) tell(call, { operation_id: id, ...status })
}

export function operationOf({ agent, holder }: Call, id: string): Operation | undefined {
  return stored(agent.backend.view(), operationName({ framework: holder.framework.key, id }))
}

/** If the write fails, the status is sent again. */
export async function acknowledgeOperation(call: Call): Promise<void> {
  const { operation_id, uuid, agent_id } = call.body.acknowledge_operation_status!
  if (Buffer.from(uuid, 'base64').length !== 16) throw invalid('Not a valid UUID')
  if (agent_id === undefined) throw invalid("Expecting 'agent_id' to be present")
  const operation = operationOf(call, operation_id.value)
  if (operation && shownOperation(call.agent.backend.view(), operation).uuid?.value === uuid)
    await write(
      call.agent,
      commandOf([{ documents: [put(operationName(operation), null)], steps: [] }]),
    )
}

function invalid(text: string): Refusal {
  return new Refusal(400, `Failed to validate scheduler::Call: ${text}`)
}

/** Without any, all operations are meant that are not acknowledged. */
export function reconcileOperations(call: Call): void {
  const [view, { operations = [] }] = [call.agent.backend.view(), call.body.reconcile_operations!]
  const tellOf = (operation: Operation) => {
    const { uuid: _, ...status } = shownOperation(view, operation)
    tell(call, status)
  }
  if (operations.length === 0) operationsIn(view, call.holder.framework.key).forEach(tellOf)
  for (const { operation_id, agent_id } of operations.slice(0, operationsPerFramework)) {
    const known = operationOf(call, operation_id.value)
    const isAway = agent_id !== undefined && view.memberState(agent_id.value) === 'down'
    const state = isAway ? 'OPERATION_UNREACHABLE' : 'OPERATION_UNKNOWN'
    if (known !== undefined) tellOf(known)
    else tell(call, { operation_id, state, ...(agent_id && { agent_id }) })
  }
}
