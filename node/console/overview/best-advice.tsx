/** The first advice, and the way to the others. */
import { whole } from '../../client/units.ts'
import { advice } from '../capacity/advice-list.ts'
import { linkTo } from '../data/address.ts'
import { useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'

export function BestAdvice() {
  const all = useLive(advice)
  const [first] = all ?? []
  return (
    <Section
      title="Advice"
      more={first && <a href={linkTo('capacity')}>All {whole(all!.length)}</a>}
    >
      {first && (
        <p>
          {first.say}{' '}
          <a href={linkTo('capacity')} class="link">
            Details
          </a>
        </p>
      )}
      {all?.length === 0 && <p class="quiet">No advice.</p>}
    </Section>
  )
}
