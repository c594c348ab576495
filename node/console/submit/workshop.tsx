/** The editor of one job file, with its plan. */
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { keptDraft } from '../data/drafts.ts'
import { Opening } from '../parts/section.tsx'
import { Draft } from './draft.ts'
import { createEditor, type Editor } from './editor/editor.ts'
import type { FieldSchema } from './editor/fields.ts'
import { type Failed, Origin } from './origin.tsx'
import { Overtaken } from './overtaken.tsx'
import { PlanView } from './plan.tsx'
import { Submit, submitAndShow } from './submit-button.tsx'

export interface Beginning {
  /** The job as it is, or an example. */
  readonly original: string
  /** The text to begin with, if the address of the page asks for a change. That is how advice is taken. */
  readonly proposed: string | undefined
  readonly schema: FieldSchema
  /** The newest version, if it has failed. */
  readonly failed: Failed | undefined
}

interface WorkshopProps extends Beginning {
  /** The job that is changed. Empty for a new one. */
  readonly id: string
  /** Under which the text is kept. */
  readonly name: string
  readonly startOver: () => void
}

export function Workshop(props: WorkshopProps) {
  const { id, name, original, proposed, schema, failed, startOver } = props
  const text = useMemo(
    () => keptDraft(name)?.text ?? proposed ?? original,
    [name, original, proposed],
  )
  const draft = useMemo(() => new Draft(name, text), [name, text])
  const parent = useRef<HTMLDivElement>(null)
  const editor = useRef<Editor | null>(null)
  useEffect(() => {
    const onChange = (changed: string) => draft.change(changed)
    const made = createEditor({
      parent: parent.current!,
      text,
      original: id === '' ? undefined : original,
      schema,
      onChange,
    })
    editor.current = made
    return () => {
      draft.stop()
      made.destroy()
    }
  }, [draft, id, original, schema, text])
  const review = draft.review.value
  useEffect(() => editor.current?.setMistakes(review.mistakes), [review.mistakes])
  const goToLine = (line: number) => editor.current?.goToLine(line)
  return (
    <>
      <Opening
        more="Review the plan, then submit."
        actions={<Submit {...{ id, draft, review, goToLine }} />}
      >
        {id === '' ? 'New job' : 'Edit job'}
      </Opening>
      <Origin isKept={text !== (proposed ?? original)} {...{ id, failed, startOver }} />
      <div class="workshop">
        <div class="editor" ref={parent} />
        <PlanSection id={id} draft={draft} startOver={startOver} />
      </div>
    </>
  )
}

interface PlanSectionProps {
  readonly id: string
  readonly draft: Draft
  readonly startOver: () => void
}

function PlanSection({ id, draft, startOver }: PlanSectionProps) {
  const { isCurrent, isOvertaken, theirs, plan, mistakes, refusal } = draft.review.value
  const [first] = mistakes
  const isOther = plan !== undefined && plan.job !== id && plan.effect !== 'create'
  return (
    <section aria-label="Plan" class={isCurrent ? '' : 'earlier'}>
      <div class="head">
        <h2>Plan</h2>
        {plan && first && <span class="more">outdated: error on line {first.line}</span>}
      </div>
      {refusal !== '' && <Refusal text={refusal} />}
      {isOther && (
        <p class="waiting">{plan.job} already exists. Change the id to create a new job.</p>
      )}
      {isOvertaken && plan && (
        <Overtaken job={plan.job} submit={() => submitAndShow(draft)} {...{ theirs, startOver }} />
      )}
      {plan && <PlanView plan={plan} />}
      {!plan && first && <p class="quiet">Fix the errors to see the plan.</p>}
    </section>
  )
}

/** The first sentence says what is wrong, and the others what to do. */
function Refusal({ text }: { text: string }) {
  const [what, ...others] = text.split(/(?<=\.) /)
  return (
    <>
      <p class="failing">{what}</p>
      {others.length > 0 && <p>{others.join(' ')}</p>}
    </>
  )
}
