/** Says which text the editor has opened, and offers the others. */
import { address, linkTo } from '../data/address.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Button } from '../parts/controls.tsx'
import { exampleNames } from './examples.ts'

/** The newest version, which has failed. */
export interface Failed {
  readonly version: string
  /** The earlier one that runs in its place, if the failed one was taken back. */
  readonly runs: string | undefined
}

interface OriginProps {
  /** The job that is changed. Empty for a new one. */
  readonly id: string
  readonly failed: Failed | undefined
  /** Whether somebody has written in it before. */
  readonly isKept: boolean
  readonly startOver: () => void
}

export function Origin({ id, failed, isKept, startOver }: OriginProps) {
  const { query } = address.value
  const version = query.get('version')
  const isAdvised = id !== '' && version === null && query.size > 0
  return (
    <>
      {version !== null && <OtherVersion id={id} version={version} failed={failed?.version} />}
      {version === null && failed && <FailedVersion {...{ id, isKept }} {...failed} />}
      {isAdvised && !isKept && <p class="begin">The suggested changes are highlighted.</p>}
      {isKept && <Kept startOver={startOver} />}
      {id === '' && !isKept && <Examples />}
    </>
  )
}

interface FailedVersionProps extends Failed {
  readonly id: string
  readonly isKept: boolean
}

/** Whoever changes another field must not bring back what has failed, and whoever wants to mend it has to find it. */
function FailedVersion({ id, isKept, version, runs }: FailedVersionProps) {
  const number = versionNumber(version)
  if (runs === undefined)
    return (
      <p class="begin failing">
        {isKept ? `Version ${number} failed.` : `This is version ${number}, which failed.`}
      </p>
    )
  return (
    <p class="begin">
      {!isKept && `This is version ${versionNumber(runs)}, which is running. `}
      Version {number} failed:{' '}
      <a class="link" href={linkTo('submit', id, { version })}>
        open the failed version
      </a>{' '}
      to fix it.
    </p>
  )
}

interface OtherVersionProps {
  readonly id: string
  readonly version: string
  readonly failed: string | undefined
}

function OtherVersion({ id, version, failed }: OtherVersionProps) {
  return (
    <p class="begin">
      This is version {versionNumber(version)}
      {version === failed && (
        <>
          , <span class="failing">which failed</span>
        </>
      )}
      . Changes are highlighted. You can also{' '}
      <a class="link" href={linkTo('submit', id)}>
        open the running version
      </a>
      .
    </p>
  )
}

function Kept({ startOver }: { startOver: () => void }) {
  return (
    <p class="begin">
      Unsaved draft restored.{' '}
      <Button class="link plain" onClick={startOver}>
        Discard draft
      </Button>
    </p>
  )
}

function Examples() {
  return (
    <p class="begin">
      Examples:{' '}
      {exampleNames.map((name, i) => (
        <>
          {i > 0 && ' · '}
          <a key={name} class="link" href={linkTo('submit', '', { example: name })}>
            {name}
          </a>
        </>
      ))}
    </p>
  )
}
