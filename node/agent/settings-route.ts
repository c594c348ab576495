/** Tells with which settings the agent runs. The values of keys and tokens are not among them, only names of files. */
import { list, object, text } from '../../protocol/base/schema.ts'
import { isOfIngress } from '../features/ingress/settings.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { isOfPolicy, showPolicySetting } from '../tasks/runtime/policy/settings.ts'
import { showOffer } from '../tasks/runtime/resources/settings.ts'
import { type SettingName, type Settings, settingTable } from './settings.ts'

const short = text({ max: 4096 })

const settingsShape = objectShape('Settings', {
  items: list(
    object({
      /** As in `--name`. */
      name: short,
      /** What it is, or if nobody has set it, what that means. */
      value: short,
      help: short,
    }),
    128,
  ),
})

export type ShownSetting = ReturnType<typeof showSettings>[number]

export function settingsRoute(settings: Settings, serviceCidr = () => settings.serviceCidr): Route {
  return route({
    method: 'GET',
    path: '/v1/settings',
    need: { role: 'read', subject: 'shared' },
    summary: 'Get the settings of this agent',
    answers: { 200: { shape: settingsShape } },
    handle: () => ({ items: showSettings({ ...settings, serviceCidr: serviceCidr() }) }),
  })
}

export function showSettings(settings: Settings) {
  return (Object.keys(settingTable) as SettingName[]).map((name) => {
    const { help, fallback } = settingTable[name]
    return { name, value: textOf(settings, name) || fallback, help }
  })
}

/** Empty if nobody has set it. */
function textOf(settings: Settings, name: SettingName): string {
  const { api, listen, labels, ports } = settings
  if (isOfPolicy(name)) return showPolicySetting(settings.policy, name)
  if (isOfIngress(name)) return settings.ingress?.texts[name] ?? ''
  switch (name) {
    case 'api':
      return `${api.host}:${api.port}`
    case 'tls-cert':
      return settings.certificate?.cert ?? ''
    case 'tls-key':
      return settings.certificate?.key ?? ''
    case 'listen':
      return `${listen.host}:${listen.port}`
    case 'join':
      return settings.join.join(', ')
    case 'join-token':
      return settings.joinToken === undefined ? '' : `the token ${settings.joinToken.id}`
    case 'labels':
      return Object.entries(labels)
        .map((pair) => pair.join('='))
        .join(', ')
    case 'ports':
      return ports?.join('-') ?? ''
    case 'cores':
    case 'devices':
      return showOffer(settings.offer, name)
    case 'mesh':
      return settings.mesh ? 'on' : ''
    case 'mesh-cidr':
      return settings.mesh?.cidr ?? ''
    case 'mesh-tunnel':
      return settings.mesh?.tunnel ?? ''
    default:
      return String(settings[camelCase(name)] ?? '')
  }
}

type CamelCase<S> = S extends `${infer A}-${infer B}` ? `${A}${Capitalize<B>}` : S

function camelCase<S extends string>(name: S): CamelCase<S> {
  return name.replace(/-(.)/, (_, letter) => letter.toUpperCase()) as CamelCase<S>
}
