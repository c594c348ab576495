/** The button that submits. If it cannot be pressed, the reason is beside it. */
import { goTo, linkTo } from '../data/address.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import type { Draft, Review } from './draft.ts'

interface SubmitProps {
  /** The job whose page this is. Empty for a new one. */
  readonly id: string
  readonly draft: Draft
  readonly review: Review
  readonly goToLine: (line: number) => void
}

export async function submitAndShow(draft: Draft): Promise<void> {
  goTo(linkTo('jobs', await draft.submit()))
}

/** The word says what is lost, because the plan may not be in view. */
function wordFor(id: string, plan: Review['plan']): string {
  if (plan?.effect !== 'change') return 'Submit'
  return plan.job === id ? 'Submit changes' : `Replace job ${plan.job}`
}

export function Submit({ id, draft, review, goToLine }: SubmitProps) {
  const { plan, isCurrent, isOvertaken, mistakes, refusal } = review
  const [first] = mistakes
  const word = wordFor(id, plan)
  if (first !== undefined) {
    const count = mistakes.length === 1 ? '1 error' : `${mistakes.length} errors, the first`
    return (
      <>
        <Button class="plain link mistakes" onClick={() => goToLine(first.line)}>
          {count} on line {first.line}
        </Button>
        <Button class="btn main" disabled>
          {word}
        </Button>
      </>
    )
  }
  const isSame = plan?.effect === 'none' || (plan?.takenBack && plan.changes.length === 0)
  if (!isCurrent || isSame)
    return (
      <>
        <span class="quiet">
          {refusal !== '' ? 'Planning failed' : isCurrent ? 'No changes' : 'Planning…'}
        </span>
        <Button class="btn main" disabled>
          {word}
        </Button>
      </>
    )
  if (isOvertaken)
    return (
      <>
        <span class="waiting">Edit conflict</span>
        <Action key="look" look="btn main" run={() => draft.look()}>
          Review conflict
        </Action>
      </>
    )
  return (
    <Action key="submit" look="btn main" run={() => submitAndShow(draft)}>
      {word}
    </Action>
  )
}
