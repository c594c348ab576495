/** Loads the code of those runtimes only that an agent may use: the client of Docker's engine takes 8 MiB. */

export interface RuntimeFactories {
  readonly createProcessRuntime?: typeof import('./process/process.ts').createProcessRuntime
  readonly createDockerRuntime?: typeof import('./docker/docker.ts').createDockerRuntime
}

export async function loadRuntimes({
  runtime,
}: {
  readonly runtime: 'auto' | 'docker' | 'process'
}): Promise<RuntimeFactories> {
  return {
    ...(runtime !== 'docker' && (await import('./process/process.ts'))),
    ...(runtime !== 'process' && (await import('./docker/docker.ts'))),
  }
}
