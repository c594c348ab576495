/** The commands of the core that mixed scenarios never give, each with the reason. A test sees that none is missing. */
import type { CommandType } from '../../protocol/commands/command.ts'

const onlyForAgents =
  'it writes a record that only the agent acts on, and the simulator has no agent around its cores'
const needsBackup = 'it needs volumes from a backup, so the controller fuzzer gives it'

export const undrawnCommands: { readonly [type in CommandType]?: string } = {
  'create-join-token': onlyForAgents,
  'revoke-join-token': onlyForAgents,
  'use-join-token': onlyForAgents,
  'certify-nodes': onlyForAgents,
  'lock-cluster': onlyForAgents,
  'set-upgrade': onlyForAgents,
  'restore-volumes': needsBackup,
  'cancel-restore': needsBackup,
  'reseal-secret': 'it follows a key rotation, and changes no value that a task gets',
}
