/** Lets other machines join: manages join tokens, admits new nodes, and answers discovery on the LAN. */
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { listenedOn } from '../../cluster/network/wire/address.ts'
import type { TrustFeature } from '../trust/feature.ts'
import type { Admissions } from './admissions.ts'
import { joinTokenRoutes } from './routes.ts'

export interface JoinSettings {
  readonly join: readonly string[]
  readonly listen: { readonly port: number }
}

export interface JoinFeature extends Feature {
  /** Talks with a machine that asks for the cluster key. */
  readonly answer: Admissions['answer']
}

export function joinFeature(
  context: Context,
  settings: JoinSettings,
  { trust }: TrustFeature,
): JoinFeature {
  const { cluster } = context.directory.keyring
  let admissions: Promise<Admissions> | undefined
  return {
    routes: joinTokenRoutes(context.backend, () => ({ cluster, keys: trust.soundKeys() })),
    async open() {
      if (settings.join.includes('lan')) await answerOnLan(context, settings)
    },
    async answer(connection, signal) {
      admissions ??= loadAdmissions(context)
      return (await admissions).answer(connection, signal)
    },
  }
}

async function loadAdmissions(context: Context): Promise<Admissions> {
  const { directory, driver, logger, view, isReady } = context
  const { keyring, roster, identity } = directory
  const { Admissions } = await import('./admissions.ts')
  const readyView = () => (isReady() ? view() : undefined)
  return new Admissions({ keyring, roster, identity, driver, logger, view: readyView })
}

/** The socket stays open until the process ends. */
async function answerOnLan(context: Context, { listen }: JoinSettings): Promise<void> {
  const { directory, machine, network, logger } = context
  const lan = await import('./lan.ts')
  const port = listenedOn(network.addresses())[0]?.port ?? listen.port
  const warn = (error: Error) =>
    void logger.warn(`LAN discovery of this agent failed: ${error.message}`)
  const answer = () =>
    lan.answerOnLan({ cluster: directory.keyring.cluster, host: machine.bind, port }).catch(warn)
  let socket = await answer()
  const reconcile = async (): Promise<void> => {
    socket?.close()
    socket = await answer()
  }
  const controller = new Controller({ name: 'lan-discovery', keys: () => [], reconcile })
  context.controllers.run(controller)
  machine.follow(() => controller.enqueue())
}
