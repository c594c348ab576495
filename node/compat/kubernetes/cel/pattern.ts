/** Users' regular expressions. They have the syntax of Go, and take time in proportion to the text. */
import { RE2JS } from 're2js'
import { BoundedCache } from '../../shared/bounded-cache.ts'
import type { Budget } from './budget.ts'

/** A pattern of this weight compiles in about 30 ms. */
const weightMax = 10_000
const unitsPerWeight = 60
const unitsPerPattern = 2000
/** These stand for as much work as so many instructions. */
const unicodeClassWeight = 30
const foldedRangeWeight = 2500

const compiled = new BoundedCache<RE2JS>(5 * weightMax)
const paid = new WeakMap<Budget, Set<string>>()

/** Throws if it is no pattern, or too large a one. A request pays once for each, also for a cached one. */
export function compilePattern(pattern: string, budget: Budget): RE2JS {
  const known = paid.get(budget) ?? new Set()
  paid.set(budget, known)
  if (!known.has(pattern)) {
    const weight = weightOf(pattern)
    if (weight > weightMax) throw new Error('the pattern is too large: use fewer repetitions')
    budget.charge(unitsPerPattern + weight * unitsPerWeight)
    known.add(pattern)
  }
  return compiled.get(pattern, () => ({
    value: RE2JS.compile(pattern),
    size: weightOf(pattern) + 50,
  }))
}

/** Yields each match. A matcher keeps no states between texts, unlike `test`, so its memory is bounded. */
export function* matchesOf(pattern: string, text: string, budget: Budget): Generator<string> {
  const program = compilePattern(pattern, budget)
  const matcher = program.matcher(text)
  for (let from = 0; ; from = matcher.end()) {
    budget.charge(20 + ((text.length - from) * program.programSize()) / 2)
    if (!matcher.find()) return
    yield matcher.group() ?? ''
  }
}

export function isMatch(pattern: string, text: string, budget: Budget): boolean {
  return !matchesOf(pattern, text, budget).next().done
}

const tokens =
  /\\Q|\\[pPx]\{[^{}]{0,40}\}|\\.|\[:\^?[a-z]{1,8}:\]|\[\^?\]?|\{\d{1,4},?\d{0,4}\}|./gs

/** Estimates the work of compiling, without doing it: repetitions are written out. */
function weightOf(pattern: string): number {
  if (pattern.length > weightMax) return Infinity
  const isFolded = /\(\?[msU]*i/.test(pattern)
  const groups = [0]
  let [last, tables, isInClass] = [0, 0, false]
  const add = (weight: number): void => {
    last = weight
    groups[groups.length - 1]! += weight
  }
  for (const [token] of pattern.replace(/\\\\|\\Q.*?(?:\\E|$)/gs, asLetters).matchAll(tokens)) {
    if (/^\\[pP]/.test(token)) tables += unicodeClassWeight
    if (isInClass) {
      if (isFolded && /^\\x\{|^[^\0-\xff]/.test(token)) tables += foldedRangeWeight / 2
      isInClass = !token.endsWith(']') || token.startsWith('\\') || token.startsWith('[:')
    } else if (token === '(') groups.push(2)
    else if (token === ')' && groups.length > 1) add(groups.pop()!)
    else if (/^\{\d/.test(token)) add((last + 1) * Math.max(...token.match(/\d+/g)!.map(Number)))
    else {
      isInClass = token.startsWith('[') && !token.startsWith('[:')
      add(1)
    }
  }
  return groups.reduce((sum, weight) => sum + weight, tables)
}

function asLetters(quoted: string): string {
  return 'x'.repeat(quoted.length)
}
