/**
 * As much of Mustache as the packages of the Universe use: values, sections, inverted sections and comments. As in
 * Cosmos, `{{name}}` is escaped for a text of JSON, and `{{{name}}}` is not.
 */
import { isObject, type Json, own } from '../../shared/json.ts'
import { PackageRefusal } from './refusal.ts'

type Part = string | { readonly sign: string; readonly name: string; readonly parts: Part[] }

const tag = /\{\{\{([^{}]*)\}\}\}|\{\{([#^/&!]?)([^{}]*)\}\}/g
const depthMax = 32
/** Lists within lists can multiply a template. This bounds the parts that are looked at, and the signs written. */
const effortMax = 2 * 1024 * 1024
const effortOfPart = 32

export function fillTemplate(template: string, values: Json): string {
  let effort = 0
  const fill = (parts: readonly Part[], scopes: readonly Json[]): string => {
    const texts = parts.map((part) => {
      if (typeof part === 'string') return part
      const value = lookUp(part.name, scopes)
      const items = Array.isArray(value) ? value : value || value === 0 ? [value] : []
      effort += effortOfPart * (1 + items.length)
      if (part.sign === '^') return items.length === 0 ? fill(part.parts, scopes) : ''
      if (part.sign === '#')
        return items.map((item) => fill(part.parts, [item, ...scopes])).join('')
      if (typeof value !== 'string')
        return value === undefined || value === null ? '' : JSON.stringify(value)
      return part.sign === '&' ? value : JSON.stringify(value).slice(1, -1)
    })
    effort += texts.reduce((sum, text) => sum + text.length, 0)
    if (effort > effortMax) throw broken('becomes too large')
    return texts.join('')
  }
  return fill(parse(template), [values])
}

function lookUp(name: string, scopes: readonly Json[]): Json | undefined {
  if (name === '.') return scopes[0]
  const path = name.split('.')
  const scope = scopes.find((each) => isObject(each) && Object.hasOwn(each, path[0]!))
  return path.reduce((value, key) => own(value, key), scope)
}

function parse(template: string): Part[] {
  const open = [{ sign: '', name: '', parts: [] as Part[] }]
  let at = 0
  for (const { 0: whole, 1: raw, 2: sign = '&', 3: inner = raw!, index } of template.matchAll(
    tag,
  )) {
    const [within, name] = [open.at(-1)!, inner.trim()]
    within.parts.push(template.slice(at, index))
    at = index + whole.length
    const part = { sign, name, parts: [] }
    if (sign === '/' && (open.length === 1 || open.pop()!.name !== name))
      throw broken(`ends the section ${name}, which is not open`)
    if (sign !== '/' && sign !== '!') within.parts.push(part)
    if ((sign === '#' || sign === '^') && open.push(part) > depthMax)
      throw broken('is nested too deeply')
  }
  if (open.length > 1) throw broken(`does not end the section ${open.at(-1)!.name}`)
  return [...open[0]!.parts, template.slice(at)]
}

function broken(how: string): PackageRefusal {
  return new PackageRefusal('InvalidTemplate', `The template of the package ${how}.`)
}
