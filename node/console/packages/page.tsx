/** The packages: what is installed, and what can be. */
import { counted } from '../../client/units.ts'
import type { ListedPackage } from '../../features/packages/routes.ts'
import { address, linkTo } from '../data/address.ts'
import { list } from '../data/client.ts'
import { jobs } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { Reading } from '../parts/reading.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { compareStates } from '../parts/states.ts'
import { Rows } from '../parts/table.tsx'
import {
  type Installed,
  installationsAmong,
  sentenceOn,
  stateOf,
  wordsOn,
} from './installations.ts'
import { InstalledPage } from './installed.tsx'
import { InstallPage } from './one-package.tsx'
import './packages.css'

/** They change only with the agent. */
const packages = live(() => list<ListedPackage>('/v1/packages'), { everyMs: 600_000 })

export function PackagesPage({ id }: { id: string }) {
  const known = useLive(packages)
  const present = useLive(jobs)
  if (known === undefined || present === undefined)
    return <Reading what="the packages" of={packages} />
  const all = installationsAmong(present)
  if (id === '') return <AllPackages known={known} installed={all} />
  const found = known.find((each) => each.package === id)
  const as = address.value.query.get('as')
  const installed = all.find(({ name }) => name === as)
  if (installed) return <InstalledPage key={as} {...{ installed, found }} />
  const toAll = <a href={linkTo('packages')}>All packages</a>
  if (as !== null) return <Opening more={toAll}>{as} is not installed.</Opening>
  if (found === undefined) return <Opening more={toAll}>Package not found.</Opening>
  return <InstallPage key={id} found={found} taken={present.map((job) => job.id)} />
}

interface AllPackagesProps {
  readonly known: readonly ListedPackage[]
  readonly installed: readonly Installed[]
}

function AllPackages({ known, installed }: AllPackagesProps) {
  return (
    <>
      <Opening more="A package installs an application with all its binaries.">
        {sentenceOnAll(installed)}
      </Opening>
      <div class="stack">
        {installed.length > 0 && (
          <Section title="Installed">
            <Rows>
              {installed
                .toSorted((a, b) => compareStates(stateOf(a), stateOf(b)))
                .map((each) => (
                  <InstalledRow key={each.name} installed={each} />
                ))}
            </Rows>
          </Section>
        )}
        <Section title="Built-in packages">
          <Rows>
            {known.map(({ package: name, version, description }) => (
              <tr key={name}>
                <td>
                  <a href={linkTo('packages', name)}>
                    <b>{name}</b>
                  </a>
                </td>
                <td class="wide quiet">{version}</td>
                <td class="wraps">{description}</td>
              </tr>
            ))}
          </Rows>
        </Section>
        <Section title="Custom packages">
          <pre class="cmd">{'starling install ./mine.yaml'}</pre>
        </Section>
      </div>
    </>
  )
}

function sentenceOnAll(installed: readonly Installed[]): string {
  if (installed.length === 0) return 'No packages installed.'
  const unwell = installed.filter((each) => stateOf(each) !== 'healthy')
  if (unwell.length === 0) return `${counted(installed.length, 'package')} installed, all running.`
  return sentenceOn(unwell[0]!)
}

function InstalledRow({ installed }: { installed: Installed }) {
  const { name, package: of, version } = installed
  return (
    <tr>
      <StateCell state={stateOf(installed)} />
      <td>
        <a href={linkTo('packages', of, { as: name })}>
          <b>{name}</b>
        </a>
      </td>
      <td class="wide quiet">
        {of} {version}
      </td>
      <td class="cut">{wordsOn(installed)}</td>
    </tr>
  )
}
