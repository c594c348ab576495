/** How full each dimension is, as a list of bars. */
import { amount, dimensionNames, dimensions } from '../data/amounts.ts'
import { Bar, Shares } from '../parts/quantity.tsx'
import { quantityOf, type Totals } from './totals.ts'

export function Dimensions({ totals }: { totals: Totals }) {
  const { capacity } = totals
  return (
    <ul class="dims">
      {dimensions
        .filter((each) => capacity[each] > 0)
        .map((each) => (
          <li key={each}>
            <span>
              <b>{dimensionNames[each]}</b>{' '}
              <span class="quiet small">{amount(each, capacity[each])}</span>
            </span>
            <Shares {...quantityOf(totals, each)} />
            <Bar {...quantityOf(totals, each)} />
          </li>
        ))}
    </ul>
  )
}
