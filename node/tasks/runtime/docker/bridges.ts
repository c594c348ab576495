/** The Docker networks on which containers have their mesh addresses. There is one for each block of the node. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type Docker from 'dockerode'
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { resolverText } from '../process/invocation.ts'
import {
  type ContainerEngine,
  type EngineNetwork,
  RuntimeFailure,
  type VolumeMount,
  type WantedBridge,
} from '../runtime.ts'
import { ask } from './engine/engine.ts'

const [nodeLabel, blockLabel] = ['starling.node', 'starling.block']
const option = (name: string): string => `com.docker.network.${name}`

export function bridgesOf(
  docker: Docker,
  node: string,
): Pick<ContainerEngine, 'openBridge' | 'removeBridges'> {
  const list = () =>
    ask('network-failed', docker.listNetworks({ filters: { label: [`${nodeLabel}=${node}`] } }))
  const remove = (id: string) => ask('network-failed', docker.getNetwork(id).remove())
  return {
    async openBridge(wanted: WantedBridge): Promise<EngineNetwork> {
      const found = (await list()).find(({ Labels }) => Labels?.[blockLabel] === wanted.block)
      if (found === undefined) return await create(docker, node, wanted)
      const held = { name: found.Name, id: found.Id }
      if (found.Options?.[option('driver.mtu')] === String(wanted.mtu)) return held
      // The engine refuses this while containers run in it. Those keep the old MTU, and so do their neighbours.
      return await remove(found.Id).then(
        () => create(docker, node, wanted),
        () => held,
      )
    },
    async removeBridges(kept: readonly string[]): Promise<void> {
      for (const { Id, Labels } of await list())
        if (!kept.includes(Labels?.[blockLabel] ?? '')) await remove(Id)
    },
  }
}

async function create(docker: Docker, node: string, wanted: WantedBridge): Promise<EngineNetwork> {
  const { block, bridge, mtu } = wanted
  const name = `starling-${bridge}`
  const { Version = '' } = await ask('network-failed', docker.version())
  const Options = {
    [option('bridge.name')]: bridge,
    [option('driver.mtu')]: String(mtu),
    // The agent masquerades only what leaves the mesh.
    [option('bridge.enable_ip_masquerade')]: 'false',
    // From version 28 on, Docker drops packets of other machines to a container's address unless it is told this.
    ...(Number.parseInt(Version, 10) >= 28 && {
      [option('bridge.gateway_mode_ipv4')]: 'nat-unprotected',
    }),
  }
  const made = docker.createNetwork({
    Name: name,
    Driver: 'bridge',
    CheckDuplicate: true,
    IPAM: { Driver: 'default', Config: [{ Subnet: block, Gateway: nodeAddressIn(block) }] },
    Options,
    Labels: { [nodeLabel]: node, [blockLabel]: block },
  })
  return { name, id: (await ask('network-failed', made)).id }
}

/** Whether a container that was made earlier can still start in the network. Somebody may have pruned that. */
export function isOn(found: Docker.ContainerInspectInfo, { name, id }: EngineNetwork): boolean {
  const joined = found.NetworkSettings.Networks?.[name]
  return joined !== undefined && [id, name, ''].includes(joined.NetworkID)
}

/**
 * In a network of its own making, Docker puts its DNS server before ours. That would answer with the hostnames of other
 * folders' containers, and stop with the engine. So the container gets our file.
 */
export async function resolverMount(dataDir: string, resolver: string): Promise<VolumeMount> {
  const [directory, text] = [resolversIn(dataDir), resolverText(resolver)]
  const source = join(directory, resolver)
  try {
    await mkdir(directory, { recursive: true })
    if ((await readFile(source, 'utf8').catch(() => '')) !== text)
      await writeFile(source, text, { mode: 0o644 })
  } catch (error) {
    const message = `resolv.conf could not be written: ${(error as Error).message}`
    throw new RuntimeFailure('network-failed', message, true, error)
  }
  return { source, target: '/etc/resolv.conf', readOnly: true }
}

export function resolversIn(dataDir: string): string {
  return join(dataDir, 'resolvers')
}
