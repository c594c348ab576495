import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ArtifactFailure } from '../../../../node/features/artifacts/sources/failure.ts'
import { mirrorIn } from '../../../../node/features/artifacts/sources/maven-settings.ts'
import {
  childOf,
  InvalidXml,
  parseXml,
  textOf,
} from '../../../../node/features/artifacts/sources/xml.ts'

const xml = suite('XML')

const texts: readonly (readonly [what: string, source: string, text: string])[] = [
  ['numeric entities', '<a>&#228;&#xE4;&#x1F600;&#38;lt;</a>', 'ää😀&lt;'],
  ['predefined entities', '<a>&lt;&gt;&amp;amp;&quot;&apos;</a>', '<>&amp;"\''],
  ['an entity of HTML', '<a>S&oslash;ren &constructor;</a>', 'S&oslash;ren &constructor;'],
  ['CDATA', '<a>1<![CDATA[<b>&amp;]]>2</a>', '1<b>&amp;2'],
  ['a BOM', '\uFEFF<?xml version="1.0" encoding="UTF-8"?><a>b</a>', 'b'],
  ['a BOM without a declaration', '\uFEFF<a>b</a>', 'b'],
  ['a blank line before the declaration', '\n <?xml version="1.0"?><a>b</a>', 'b'],
  ['the line ends of Windows', '<a>b\r\nc</a>\r\n', 'b\nc'],
  ['comments and instructions', '<a>b<!-- <c> --><?d e?>f</a>', 'bf'],
  ['a > in an attribute', '<a b="1>2">c</a>', 'c'],
  ['a version that looks like a number', '<a>1.10</a>', '1.10'],
  ['an external entity', '<!DOCTYPE a [<!ENTITY b SYSTEM "package.json">]><a>&b;</a>', '&b;'],
]

for (const [what, source, text] of texts)
  xml(what, () => assert.equal(parseXml(source), { name: 'a', text, children: [] }))

xml('children keep their order, and are found by their path', () => {
  const root = parseXml('<a><b><c> 1 </c></b><__proto__/><b>2</b></a>')
  assert.equal(
    root.children.map(({ name }) => name),
    ['b', '__proto__', 'b'],
  )
  assert.is(textOf(root, 'b', 'c'), '1')
  assert.is(childOf(root, 'b', 'd'), undefined)
})

xml('an entity bomb is not expanded', () => {
  const entities = Array.from(
    { length: 9 },
    (_, i) => `<!ENTITY e${i + 1} "${`&e${i};`.repeat(10)}">`,
  )
  const source = `<!DOCTYPE a [<!ENTITY e0 "ha">${entities.join('')}]><a>&e9;</a>`
  assert.is(parseXml(source).text, '&e9;')
})

xml('nesting has a limit', () => {
  const nested = (depth: number) => `${'<a>'.repeat(depth)}b${'</a>'.repeat(depth)}`
  assert.is(textOf(parseXml(nested(100)), ...Array(99).fill('a')), 'b')
  for (const depth of [101, 100_000])
    assert.throws(
      () => parseXml(nested(depth)),
      (error: Error) => error instanceof InvalidXml && /100 levels/.test(error.message),
    )
})

xml('a document that is empty, cut off or mismatched is refused', () => {
  for (const source of ['', 'Not Found', '<a><b>1</b>', '<a></b>', '<a>&#0;</a>'])
    assert.throws(
      () => parseXml(source),
      (error: Error) => error instanceof InvalidXml,
      source,
    )
})

xml('damaged Maven settings are reported by line, without their passwords', () => {
  assert.is(mirrorIn(['\n'], {}), undefined)
  assert.throws(
    () => mirrorIn(['<settings>\n<password>hunter<two</password></settings>'], {}),
    (error: Error) =>
      error instanceof ArtifactFailure &&
      /settings\.xml.*line 2/.test(error.message) &&
      !/hunter|two/.test(error.message),
  )
})

xml.run()
