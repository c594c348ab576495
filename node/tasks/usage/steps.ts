/** Reduces samples to the steps of a graph. */
import { usageLimits } from '../../base/limits.ts'

export interface Steps<S> {
  readonly stepMs: number
  readonly samples: S[]
}

/** Each step has the maximum of each field, so a short peak stays visible. The samples are sorted by time. */
export function peakSteps<S extends { readonly at: number }>(
  samples: readonly S[],
  intervalMs: number,
): Steps<S> {
  const spanMs = (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0)
  const stepMs = intervalMs * Math.ceil((spanMs + 1) / intervalMs / usageLimits.steps)
  const steps = Map.groupBy(samples, ({ at }) => Math.floor(at / stepMs))
  return { stepMs, samples: [...steps.values()].map((step) => step.reduce(higher)) }
}

function higher<S extends object>(a: S, b: S): S {
  const highest = { ...a }
  for (const field in b) if (b[field] > a[field]) highest[field] = b[field]
  return highest
}
