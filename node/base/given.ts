/** The value of a setting as the user has written it. */
export interface Given {
  readonly text: string
  /** The items of a map in the settings file, as `key=value`. Unlike `text`, it keeps commas in values apart. */
  readonly pairs?: readonly string[]
  /** Where it was given: `--cpu`, `STARLING_CPU` or `cpu in starling.yaml`. */
  readonly from: string
}
