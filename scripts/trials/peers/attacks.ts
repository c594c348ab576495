/** All attacks by a member that holds the key. docs/security/threat-model.md has the limits that they test. */
import type { Attack } from './attacker.ts'
import { documentAttacks } from './documents.ts'
import { libp2pAttacks } from './libp2p.ts'
import { messageAttacks } from './messages.ts'
import { requestAttacks } from './requests.ts'

export const attacks: readonly Attack[] = [
  ...requestAttacks,
  ...libp2pAttacks,
  ...messageAttacks,
  ...documentAttacks,
]
