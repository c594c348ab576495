/** The secrets, the variables and the documents of doors that this member holds. */
import { compareText, millisOf } from '../base/id.ts'
import type { ClusterView, DocumentView, SecretView, VariableView } from '../contract/view.ts'
import { kinds } from '../records/kinds.ts'
import { secretVersion, valueIdOf } from '../records/secret.ts'
import type { Replica } from '../replication/replica.ts'

type Views = Pick<ClusterView, 'secrets' | 'secret' | 'variables' | 'variable' | 'documents'>

export function viewDocuments(replica: Replica): Views {
  return {
    secrets: () => viewSecrets(replica),
    secret: (name) => viewSecret(kinds.secret.key(name), replica),
    variables: () => viewVariables(replica),
    variable: (name) => viewVariable(kinds.variable.key(name), replica),
    documents: (prefix = '') =>
      [...replica.keys(kinds.document.key(prefix))].flatMap((key) => viewDocument(key, replica)),
  }
}

function viewDocument(key: string, replica: Replica): DocumentView[] {
  const { body: written, stamp, author } = replica.get(key)!
  const body = kinds.document.read(written)
  return body === undefined ? [] : [{ name: kinds.document.idsOf(key)[0], body, stamp, author }]
}

function viewSecrets(replica: Replica): SecretView[] {
  const keys = [...replica.keys(kinds.secret.prefix)]
  const secrets = keys.flatMap((key) => viewSecret(key, replica) ?? [])
  return secrets.sort((a, b) => compareText(a.name, b.name))
}

function viewSecret(key: string, replica: Replica): SecretView | undefined {
  const record = replica.get(key)
  const body = kinds.secret.read(record?.body ?? null)
  if (record === undefined || body === undefined) return undefined
  const [name] = kinds.secret.idsOf(key)
  const { sealed, before, setBy } = body
  return {
    ...{ name, version: secretVersion(record), sealed, valueId: valueIdOf(body), before },
    ...{ setBy, setAt: millisOf(record.stamp) },
  }
}

function viewVariables(replica: Replica): VariableView[] {
  const keys = [...replica.keys(kinds.variable.prefix)]
  const variables = keys.flatMap((key) => viewVariable(key, replica) ?? [])
  return variables.sort((a, b) => compareText(a.name, b.name))
}

function viewVariable(key: string, replica: Replica): VariableView | undefined {
  const record = replica.get(key)
  const body = kinds.variable.read(record?.body ?? null)
  if (record === undefined || body === undefined) return undefined
  const [name] = kinds.variable.idsOf(key)
  return {
    name,
    version: secretVersion(record),
    value: body.value,
    setBy: body.setBy,
    setAt: millisOf(record.stamp),
  }
}
