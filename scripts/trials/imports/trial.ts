/** Runs a Compose stack and converted Nomad jobs on two machines with the mesh on and the default node policy. */
import { StackBed } from '../compose/bed.ts'
import { tryConnect } from './connect.ts'
import { tryJobs } from './jobs.ts'
import { tryStack, tryWithoutMesh } from './stack.ts'

export async function tryImports(): Promise<boolean> {
  const only = new RegExp(process.env.ONLY ?? '')
  const bed = await StackBed.start(
    { agents: 2, cpu: 4000, memory: 8192, flags: [] },
    2,
    process.env.FIREWALL === 'on',
  )
  try {
    if (only.test('compose')) await tryWithoutMesh(bed)
    await bed.starling('mesh on --tunnel none --wait')
    if (only.test('compose')) await tryStack(bed)
    if (only.test('nomad')) await tryJobs(bed)
    if (only.test('connect')) await tryConnect(bed)
    return true
  } catch (error) {
    process.stdout.write(await bed.starling('ps --all').catch(() => ''))
    throw error
  } finally {
    await bed.stop()
  }
}
