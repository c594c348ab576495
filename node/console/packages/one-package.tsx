/** One package: a form with its options, and what installing it, or changing it, would do. */

import { useEffect, useMemo, useState } from 'preact/hooks'
import { splitVersion } from '../../features/packages/labels.ts'
import type { ListedPackage } from '../../features/packages/routes.ts'
import { goTo, linkTo } from '../data/address.ts'
import { jobs } from '../data/cluster.ts'
import { Action } from '../parts/action.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { PlanView } from '../submit/plan.tsx'
import '../submit/submit.css'
import { Button } from '../parts/controls.tsx'
import type { Installed } from './installations.ts'
import { OptionFields } from './option-fields.tsx'
import { type Options, Order, type Review } from './order.ts'

interface OnePackageProps {
  readonly found: ListedPackage
  /** Undefined if it is to be installed. */
  readonly installed: Installed | undefined
  /** The ids of all jobs. */
  readonly taken: readonly string[]
}

export function InstallPage({ found, taken }: Omit<OnePackageProps, 'installed'>) {
  const { package: of, version, description, licence } = found
  const { name, setName, values, setValues, order } = useOrder({
    found,
    installed: undefined,
    taken,
  })
  const install = async () => {
    await order.submit()
    jobs.refresh()
    goTo(linkTo('packages', of, { as: name }))
  }
  const terms = licence === undefined ? '' : ` Licence: ${licence}.`
  return (
    <>
      <Opening
        more={`${description}. Version ${version}.${terms}`}
        actions={<Submit review={order.review.value} word="Install" run={install} />}
      >
        Install package
      </Opening>
      <div class="workshop">
        <form class="order" onSubmit={(event) => event.preventDefault()}>
          <label>
            <span>
              Name <small class="quiet">the job name, such as shop/db</small>
            </span>
            <input
              autocomplete="off"
              spellcheck={false}
              value={name}
              onInput={({ currentTarget }) => setName(currentTarget.value)}
            />
          </label>
          <OptionFields found={found} values={values} onChange={setValues} />
        </form>
        <Preview review={order.review.value} />
      </div>
    </>
  )
}

/** Changes the options of what is installed, or takes the version that this agent has. */
export function UpgradeForm(props: { found: ListedPackage; installed: Installed }) {
  // What happens to the jobs meanwhile does not change what somebody writes.
  const [{ found, installed }] = useState(props)
  const { values, setValues, order } = useOrder({ found, installed, taken: [] })
  const change = async () => {
    await order.submit()
    jobs.refresh()
  }
  const version = found.versions
    ? values.version + splitVersion(found.version).revision
    : found.version
  const word = installed.version === version ? 'Apply' : `Upgrade to ${version}`
  return (
    <div class="workshop">
      <Section title="Options">
        <form class="order" onSubmit={(event) => event.preventDefault()}>
          <OptionFields found={found} values={values} onChange={setValues} />
          <span class="buttons">
            <Submit review={order.review.value} word={word} run={change} />
          </span>
        </form>
      </Section>
      <Preview review={order.review.value} />
    </div>
  )
}

function useOrder({ found, installed, taken }: OnePackageProps) {
  const [name, setName] = useState(() => installed?.name ?? freeName(found.package, taken))
  const [values, setValues] = useState(() => valuesOf(found, installed))
  const order = useMemo(() => new Order(found.package, installed !== undefined), [found, installed])
  useEffect(() => {
    order.change(name, changedOptions(found, installed, values))
    return () => order.stop()
  }, [order, name, values, found, installed])
  return { name, setName, values, setValues, order }
}

/** `redis`, or `redis-2` if there is a job of that name. */
function freeName(name: string, taken: readonly string[]): string {
  if (!taken.includes(name)) return name
  let number = 2
  while (taken.includes(`${name}-${number}`)) number += 1
  return `${name}-${number}`
}

/** As they are installed, or else as the package has them. */
function valuesOf({ options, versions }: ListedPackage, installed: Installed | undefined): Options {
  const values = Object.entries(options).map(([name, { type, default: usual }]) => {
    if (name === 'version' && versions && installed)
      return [name, splitVersion(installed.version).program]
    const written = installed?.options[name]
    if (written === undefined) return [name, usual]
    if (type === 'integer') return [name, Number(written)]
    return [name, type === 'boolean' ? written === 'true' : written]
  })
  return Object.fromEntries(values)
}

/** An option that stays as it is also leaves alone what somebody has scaled since. */
function changedOptions(
  found: ListedPackage,
  installed: Installed | undefined,
  values: Options,
): Options {
  if (installed === undefined) return values
  const before = valuesOf(found, installed)
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => value !== before[name]),
  )
}

interface SubmitProps {
  readonly review: Review
  readonly word: string
  readonly run: () => Promise<void>
}

function Submit({ review: { isCurrent, plans, refusal }, word, run }: SubmitProps) {
  const isSame = plans.every(({ effect }) => effect === 'none')
  if (isCurrent && refusal === '' && !isSame)
    return (
      <Action look="btn main" run={run}>
        {word}
      </Action>
    )
  const reason = refusal !== '' ? 'Planning failed' : isCurrent ? 'No changes' : ''
  return (
    <>
      <small class="quiet">{reason || 'Planning…'}</small>
      <Button class="btn main" disabled>
        {word}
      </Button>
    </>
  )
}

function Preview({ review: { planned, plans, refusal, isCurrent } }: { review: Review }) {
  return (
    <section aria-label="Plan" class={isCurrent ? '' : 'earlier'}>
      <div class="head">
        <h2>Plan</h2>
      </div>
      {refusal !== '' && <p class="failing">{refusal}</p>}
      {plans.map((plan) => (
        <PlanView key={plan.job} plan={plan} />
      ))}
      {planned?.secrets.map((name) => (
        <p key={name}>The secret {name} will be generated.</p>
      ))}
      {planned?.dropped.map((id) => (
        <p key={id} class="waiting">
          {id} is no longer in the package, and will be stopped.
        </p>
      ))}
      {planned && <p class="quiet">Keep this page open while the artifacts download.</p>}
      {planned && <Jobs jobs={planned.jobs} />}
    </section>
  )
}

function Jobs({ jobs }: { jobs: readonly object[] }) {
  return (
    <details>
      <summary>Job definitions</summary>
      <pre class="cmd made">{jobs.map((job) => JSON.stringify(job, null, 2)).join('\n')}</pre>
    </details>
  )
}
