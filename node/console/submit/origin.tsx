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
      {isAdvised && !isKept && (
        <p class="begin">This is the job as it was advised. The marked lines differ.</p>
      )}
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
        {isKept ? `Version ${number} has failed.` : `This is version ${number}, which has failed.`}
      </p>
    )
  return (
    <p class="begin">
      {!isKept && `This is version ${versionNumber(runs)}, which runs. `}
      Version {number} has failed:{' '}
      <a class="link" href={linkTo('submit', id, { version })}>
        open that one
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
          , <span class="failing">which has failed</span>
        </>
      )}
      . The marked lines differ from what runs:{' '}
      <a class="link" href={linkTo('submit', id)}>
        open that
      </a>
      .
    </p>
  )
}

function Kept({ startOver }: { startOver: () => void }) {
  return (
    <p class="begin">
      This is what you wrote before.{' '}
      <Button class="link plain" onClick={startOver}>
        Start over
      </Button>
    </p>
  )
}

function Examples() {
  return (
    <p class="begin">
      Begin with{' '}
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
