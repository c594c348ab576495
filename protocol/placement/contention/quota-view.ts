/** Shows the quotas, and what their folders take of them. */
import { compareText, type JobId } from '../../base/id.ts'
import type { FirmBound, QuotasView, QuotaView } from '../../contract/quota.ts'
import { mayBorrow } from '../../records/quota.ts'
import type { Sources } from './standing.ts'
import { borrowedOf, shownUse } from './use.ts'

export function viewQuotas({ rules, ledger }: Sources): QuotasView {
  const quotas = rules.all().map(({ folder, quota }): QuotaView => {
    const { held, live } = ledger.of(folder)
    const isBorrowing = mayBorrow(quota) && borrowedOf(live, quota, ledger.capacity()) > 0
    return { folder, ...quota, used: shownUse(held), isBorrowing }
  })
  quotas.sort((a, b) => compareText(a.folder, b.folder))
  return { isPreempting: rules.isPreempting, quotas }
}

export function firmBoundsOf(job: JobId, { rules, ledger }: Sources): FirmBound[] {
  return rules.quotasOf(job).flatMap(({ folder, quota: { limit = {}, share = {} } }) => {
    const { held, firm } = ledger.of(folder)
    return [
      { folder, most: limit, used: shownUse(held) },
      { folder, most: share, used: shownUse(firm) },
    ]
  })
}
