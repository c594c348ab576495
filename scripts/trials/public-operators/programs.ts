/** Builds Go programs from their public source, and makes images of programs on this machine. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { image } from '../../testbed/docker-engine.ts'
import { outputOf } from '../../testbed/exec.ts'
import { programsMount, type ServicesBed } from '../services/bed.ts'

/** Returns the path of the program. Optimization is off, because the build is faster then. */
export function buildProgram(name: string, directory: string): string {
  const program = join(programsMount.mountPath, name)
  const flags = ['-buildvcs=false', '-gcflags=all=-N -l', '-ldflags=-s -w']
  execFileSync('go', ['build', ...flags, '-o', program, '.'], {
    cwd: directory,
    env: { ...process.env, CGO_ENABLED: '0' },
    stdio: ['ignore', 2, 2],
  })
  return program
}

/** Gives each machine an image of busybox and the files that `script` puts into its working directory. */
export async function addImage(
  bed: ServicesBed,
  name: string,
  script: string,
  instructions: readonly string[],
): Promise<void> {
  const cwd = mkdtempSync(join(bed.cluster.directory, 'image-'))
  await outputOf(['sh', '-ec', `chmod 755 .\n${script}`], { cwd })
  for (const machine of bed.cluster.agents.keys()) {
    const container = await bed.docker(machine, 'create', image, 'sh')
    await bed.docker(machine, 'cp', `${cwd}/.`, `${container}:/`)
    const changes = instructions.flatMap((each) => ['--change', each])
    await bed.docker(machine, 'commit', ...changes, container, name)
    await bed.docker(machine, 'rm', container)
  }
}
