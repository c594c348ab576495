/** The flags of the service discovery process. Its heap is small, because the data of connections is outside of it. */
export const nodeFlags = [
  '--no-warnings',
  '--max-semi-space-size=2',
  '--max-old-space-size=256',
  '--no-parallel-scavenge',
]
