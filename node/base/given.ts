/** The value of a setting as the user has written it. */
export interface Given {
  readonly text: string
  /** Where it was given: `--cpu`, `STARLING_CPU` or `cpu in starling.yaml`. */
  readonly from: string
}
