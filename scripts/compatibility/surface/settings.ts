/** Describes the settings of an agent by trying values: as a flag, as a variable, and in the settings file. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command, Option } from 'commander'
import type { CheckoutProgram } from './checkout-program.ts'
import { type Entry, entry, named, sortedSet } from './entry.ts'

type Texts = { readonly [name: string]: string }

interface SettingsModule {
  readSettings(flags: Texts, env: Texts): { readonly protocol: object }
}

/** Returns what the agent would run with, as a text. Undefined if it refuses the settings. */
type Read = (flags: Texts, env?: Texts, file?: object) => string | undefined

/** It is also the address of a peer in the form of libp2p. */
const path = '/ip4/127.0.0.1/tcp/4700'
/** One value of each usual form. Nothing is done with them but parsing. */
const texts = ['word', 'NAME', path, '127.0.0.1:4700', '[::1]:4700', 'a=b,c=d', '3000-3999', '72h']
/** A bound is as exact as this list. */
const numbers = [0, 1, 2, 10, 20, 100, 256, 1e3, 1e4, 1e5, 1e6, 2 ** 24, 2 ** 30].map(String)
/** Which numbers are cores depends on the machine. */
const ofMachine = ['cores']
const file = 'settings.yaml'
/** The releases before 0.2.0 have the second path. */
const modules = ['node/agent/settings.ts', 'node/settings.ts']

export async function describeSettings(program: CheckoutProgram, root: Command): Promise<Entry> {
  const module = modules.find((each) => existsSync(join(program.checkout, each)))!
  const { readSettings } = await program.load<SettingsModule>(module)
  const read: Read = (flags, env = {}, content) => {
    if (content !== undefined) writeFileSync(file, JSON.stringify(content))
    try {
      return JSON.stringify(readSettings({ ...flags, ...(content && { config: file }) }, env))
    } catch (error) {
      if ((error as { code?: string }).code !== 'setting-invalid') throw error
      return undefined
    }
  }
  const { options } = root.commands.find((command) => command.name() === 'agent')!
  const settings = options
    .filter(({ required, long }) => required && long !== '--config')
    .map((option): [string, Entry] => [option.name(), describeSetting(option, read)])
  const knobs = Object.entries(readSettings({}, {}).protocol)
    .filter(([name, value]) => read({}, {}, { protocol: { [name]: value } }) !== undefined)
    .map(([name]) => `.${name}`)
  const isNamedByVariable = read({}, { STARLING_CONFIG: 'missing.yaml' }) === undefined
  return entry({ flow: 'input' }, [
    ...settings,
    ['protocol', entry({}, named(knobs))],
    ['config', entry({}, named(isNamedByVariable ? ['variable STARLING_CONFIG'] : []))],
  ])
}

function describeSetting(option: Option, read: Read): Entry {
  const name = option.name()
  const words = /<([a-z|-]+)>/.exec(option.flags)?.[1]?.split('|')
  const tried = words ?? [...texts, ...(ofMachine.includes(name) ? [] : numbers)]
  const byFlag = new Map(tried.map((value) => [value, read({ [name]: value })]))
  const accepted = tried.filter((value) => byFlag.get(value) !== undefined)
  // A setting that is not checked at all may be checked later. Only a value that makes sense has to stay.
  const isUnchecked = words === undefined && accepted.length === tried.length
  const values = isUnchecked ? [/FILE|DIR/.test(option.flags) ? path : 'word'] : accepted
  // The other ways have to do what the flag does, be that another setting or a refusal.
  const usual = read({})
  const telling = tried.find((value) => byFlag.get(value) !== usual) ?? tried[0]!
  const variable = `STARLING_${name.toUpperCase().replaceAll('-', '_')}`
  const isInFile = read({}, {}, { [name]: null }) !== undefined
  const ways = {
    [`variable ${variable}`]: read({}, { [variable]: telling }) === byFlag.get(telling),
    'key in the file': isInFile && read({}, {}, { [name]: telling }) === byFlag.get(telling),
  }
  const fallback = words?.find((word) => byFlag.get(word) === usual)
  return entry(
    { values: sortedSet(values), default: JSON.stringify(fallback) },
    named(Object.keys(ways).filter((way) => ways[way])),
  )
}
