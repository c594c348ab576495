/** How much of something is used, allocated and free: always in this order, always one inside the other. */

export interface Quantity {
  /** Percent of the whole. */
  readonly allocated: number
  readonly used: number
}

/** The properties that the looks of a bar or a node are drawn from. */
export function fill({ allocated, used }: Quantity): { [property: string]: string } {
  return { '--a': String(allocated), '--u': String(used) }
}

export function Bar(quantity: Quantity) {
  const label = `${quantity.allocated} % reserved, ${quantity.used} % used`
  return <div class="q" style={fill(quantity)} role="img" aria-label={label} />
}

/** Both numbers of a bar, since either can be the longer part. */
export function Shares({ allocated, used }: Quantity) {
  return (
    <span class="small">
      <b>{used} %</b> used, <b>{allocated} %</b> reserved
    </span>
  )
}

export function FillKey() {
  return (['used', 'alloc', 'free'] as const).map((name) => (
    <span key={name}>
      <i class={`fill-${name}`} />
      {name === 'alloc' ? 'reserved' : name}
    </span>
  ))
}

export function Key() {
  return (
    <span class="key">
      <FillKey />
    </span>
  )
}

const radius = 88
const around = 2 * Math.PI * radius

/** The same as a ring, for the one figure that a page is about. */
export function Ring({ allocated, used, of }: Quantity & { of: string }) {
  const arc = (share: number, name: string) => (
    <circle
      cx="98"
      cy="98"
      r={radius}
      class={`arc-${name}`}
      stroke-dasharray={`${((around * Math.min(share, 100)) / 100).toFixed(1)} 999`}
    />
  )
  return (
    <div class="donut wide">
      <svg viewBox="0 0 196 196" aria-hidden="true">
        {arc(100, 'free')}
        {arc(allocated, 'alloc')}
        {arc(used, 'used')}
      </svg>
      <div>
        <span class="big">
          {allocated}
          <span class="u">%</span>
        </span>
        <small class="quiet">
          of {of}
          <br />
          reserved
        </small>
      </div>
    </div>
  )
}
