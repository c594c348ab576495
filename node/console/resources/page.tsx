/** The custom resources of Kubernetes: their kinds, the objects of one kind, or one object. Nothing can be changed. */
import { useMemo } from 'preact/hooks'
import { ApiError } from '../../client/api-error.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { type Live, live, useLive } from '../data/live.ts'
import { Reading } from '../parts/reading.tsx'
import { Opening } from '../parts/section.tsx'
import { Heads, Rows } from '../parts/table.tsx'
import {
  definitions,
  type Kind,
  readDefinitionNames,
  readKinds,
  readObject,
  readTable,
} from './api.ts'
import { toYaml } from './yaml.ts'

/** `id` is empty, or the name of a definition, which may be followed by the namespace and the name of an object. */
export function ResourcesPage({ id }: { id: string }) {
  const [name = '', ...place] = id.split('/')
  if (name === '') return <Kinds />
  return place.length === 0 ? <Objects name={name} /> : <OneObject name={name} place={place} />
}

/** What was read before is not shown once the agent refuses it. Another address makes a new page. */
function useAnswer<T>(read: () => Promise<T>): [T | undefined, Live<T>] {
  const source = useMemo(() => live(read, { everyMs: 5000 }), [])
  const answer = useLive(source)
  return [source.error.value ? undefined : answer, source]
}

async function kindNamed(name: string): Promise<Kind> {
  const kinds = await readKinds()
  if (Object.hasOwn(kinds, name)) return kinds[name]!
  throw new ApiError(404, { detail: 'This kind is not served.' })
}

function Kinds() {
  const [answer, source] = useAnswer(() => Promise.all([readDefinitionNames(), readKinds()]))
  if (answer === undefined) return <Reading what="the custom resources" of={source} />
  const [names, kinds] = answer
  return (
    <>
      <Opening more="Operators define them with CustomResourceDefinitions. Use kubectl to change them.">
        {names.length === 0 ? 'No custom resources.' : `${counted(names.length, 'custom kind')}.`}
      </Opening>
      <Rows>
        {names.map((name) => (
          <tr key={name}>
            <td>
              {kinds[name] ? (
                <a href={linkTo('resources', name)}>{kinds[name].kind}</a>
              ) : (
                'not served'
              )}
            </td>
            <td class="wide quiet">{kinds[name]?.apiVersion}</td>
            <td class="cut">
              <a href={linkTo('resources', `${definitions}/${name}`)}>{name}</a>
            </td>
          </tr>
        ))}
      </Rows>
    </>
  )
}

function Objects({ name }: { name: string }) {
  const [answer, source] = useAnswer(async () => {
    const kind = await kindNamed(name)
    return { ...(await readTable(kind)), ...kind }
  })
  if (answer === undefined) return <Reading what={name} of={source} />
  const { kind, apiVersion, metadata, columnDefinitions, rows } = answer
  // The first column is the name. A phone has room for one more.
  const columns = columnDefinitions
    .flatMap(({ name, priority }, at) => (at > 0 && priority === 0 ? { name, at } : []))
    .map((column, i) => ({ ...column, look: i > 0 ? 'wide cut' : 'cut' }))
  return (
    <>
      <Opening more={metadata.continue ? 'Use kubectl to list the others.' : apiVersion}>
        {metadata.continue && 'First '}
        {counted(rows.length, `${kind} object`)}.
      </Opening>
      {rows.length > 0 && (
        <table>
          <Heads>
            <th>Name</th>
            {columns.map(({ name, at, look }) => (
              <th key={at} class={look}>
                {name}
              </th>
            ))}
          </Heads>
          <tbody>
            {rows.map(({ cells, object: { metadata } }) => {
              const place = [metadata.namespace, metadata.name].filter(Boolean).join('/')
              return (
                <tr key={place}>
                  <td class="cut">
                    <a href={linkTo('resources', `${name}/${place}`)}>{place}</a>
                  </td>
                  {columns.map(({ at, look }) => (
                    <td key={at} class={look}>
                      {String(cells[at] ?? '')}
                    </td>
                  ))}
                </tr>
              )
            })}
          </tbody>
        </table>
      )}
    </>
  )
}

function OneObject({ name, place }: { name: string; place: readonly string[] }) {
  const [yaml, source] = useAnswer(async () =>
    toYaml(await readObject(await kindNamed(name), place)),
  )
  if (yaml === undefined) return <Reading what={place.join('/')} of={source} />
  return (
    <>
      <Opening more={<a href={linkTo('resources', name)}>All {name}</a>} title={place.join('/')} />
      <pre class="cmd wrapped">{yaml}</pre>
    </>
  )
}
