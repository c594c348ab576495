/** An agent asks each cloud the same questions. A cloud's code is loaded when it is needed. */

export interface Machine {
  readonly region: string
  readonly zone?: string
  readonly type?: string
  /** Only a machine that the cloud may take back has this. */
  readonly spot?: Spot
}

export interface Spot {
  /** The machine ends so long after the cloud's notice. */
  readonly noticeMs: number
  /** Resolves with whether the notice has come. */
  isEnding(): Promise<boolean>
}

/** All functions reject with a JoinFailure that says what to do. */
export interface Cloud {
  /** Asks the metadata service about this machine. */
  describe(): Promise<Machine>
  /** Lists the private IPv4 addresses of the running machines that have the tag, one page after the other. */
  machinesWith(tag: string): AsyncIterable<readonly string[]>
}

/** `vendor` is what the firmware of the cloud's machines calls their maker. */
const clouds = {
  aws: { vendor: 'Amazon EC2', load: async () => (await import('./aws.ts')).aws },
  gce: { vendor: 'Google', load: async () => (await import('./gce.ts')).gce },
  digitalocean: {
    vendor: 'DigitalOcean',
    load: async () => (await import('./digitalocean.ts')).digitalOcean,
  },
}

export type CloudName = keyof typeof clouds
export const cloudNames = Object.keys(clouds) as CloudName[]

export function loadCloud(name: CloudName): Promise<Cloud> {
  return clouds[name].load()
}

export function cloudOfVendor(vendor: string): CloudName | undefined {
  return cloudNames.find((name) => clouds[name].vendor === vendor)
}
