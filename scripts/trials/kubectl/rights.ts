/** Roles, bindings and service accounts, as kubectl meets them: outside of the cluster, and in a pod. */
import { core, file, type Step, workload } from './story.ts'

/** `as NAME …` is kubectl with the token that `token NAME …` has made, and `inside …` is kubectl in the pod. */
export const words = `token() {
  STARLING_TOKEN=$(starling token --name "$@" 2>/dev/null) starling kubeconfig > "$1.config"
}
as() { local who=$1; shift; "$K" --kubeconfig "$who.config" -n shop "$@"; }
inside() { k exec deploy/robot -- kubectl "$@"; }
`

const client = { name: 'main', image: 'kubectl:1' }
const robot = workload(
  'Deployment',
  'robot',
  {},
  { serviceAccountName: 'robot', containers: [client] },
)
const bare = (name: string, spec: object) =>
  core('Pod', name, { spec: { containers: [client], terminationGracePeriodSeconds: 1, ...spec } })

const place = '/var/run/secrets/kubernetes.io/serviceaccount'
const sources = [
  { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
  { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  {
    downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] },
  },
]
const byHand = bare('by-hand', {
  ...{ serviceAccountName: 'robot', automountServiceAccountToken: false },
  containers: [{ ...client, volumeMounts: [{ name: 'token', mountPath: place }] }],
  volumes: [{ name: 'token', projected: { sources } }],
})

const apiVersion = 'rbac.authorization.k8s.io/v1'
const rules = [
  { apiGroups: ['monitoring.coreos.com', 'route.openshift.io'], resources: ['*'], verbs: ['*'] },
  { apiGroups: ['policy'], resources: ['podsecuritypolicies'], verbs: ['use'] },
  { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch'] },
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['*'] },
]
const usual = [
  { apiVersion, kind: 'Role', metadata: { name: 'usual' }, rules },
  {
    ...{ apiVersion, kind: 'RoleBinding', metadata: { name: 'usual' } },
    ...{
      roleRef: { kind: 'Role', name: 'usual' },
      subjects: [{ kind: 'ServiceAccount', name: 'robot' }],
    },
  },
]

// biome-ignore format: a script, and what it prints
const people: Step[] = [
  [`k create ns shop; k create ns bank; k -n bank create secret generic vault; k create cm one; k create cm two
    token alice --role none; token dev --role submit --folder shop; token bob --role none --group ops
    as alice auth whoami`, /Username +alice\n.*system:authenticated/],
  ['not as alice get pods', /User "alice" cannot list resource "pods" in API group "" in the namespace "shop"/],
  [`k create role one --verb get,list,watch --resource cm --resource-name one
    k create rolebinding one --role one --user alice
    soon one as alice get cm one; not as alice get cm two; not as alice get cm; as alice auth can-i --list`,
    /configmaps +\[\] +\[one\] +\[get list watch\]/],
  [`k create rolebinding ops --clusterrole edit --group ops; soon yes as bob auth can-i create pods
    as bob create secret generic own; not as bob -n bank get secrets
    not as bob create role a --verb get --resource cm`,
    /own created.*"bob" cannot list.*"bob" cannot create resource "roles"/s],
  ['k auth can-i get cm/one --as alice; not k auth can-i get cm/two --as alice; not as alice get cm --as bob',
    /^yes\nno.*cannot impersonate resource "users"/s],
  ['not as dev create rolebinding more --clusterrole admin --user dev', /not currently held.*pods\/exec/],
  [`${file('usual.json', ...usual)}as dev apply -f usual.json`, /usual created\n.*usual created/],
  [`mkdir -p chart/templates; cp usual.json chart/templates/all.yaml; as dev delete -f usual.json
    sed -i '1a ---' chart/templates/all.yaml
    printf 'apiVersion: v2\\nname: usual\\nversion: 1.0.0\\n' > chart/Chart.yaml
    "\${HELM:-helm}" --kubeconfig dev.config -n shop install usual ./chart`, /STATUS: deployed/],
]

// biome-ignore format: a script, and what it prints
const pods: Step[] = [
  [`${file('robot.json', core('ServiceAccount', 'robot', {}), robot)}as dev apply -f robot.json
    k rollout status deploy/robot; inside auth whoami`, /Username +system:serviceaccount:shop:robot/],
  [`k exec deploy/robot -- sh -c 'ls ${place}; cat ${place}/namespace'; not inside get pods`,
    /ca.crt\nnamespace\ntoken\nshop.*cannot list resource "pods"/s],
  ['as dev create rolebinding robot --clusterrole view --serviceaccount shop:robot; soon Running inside get pods',
    /robot-\S+ +1\/1 +Running/],
  ['not inside get secrets; not inside -n bank get pods; not inside get pods -A', /(Forbidden.*){3}/s],
  [`k exec deploy/robot -- sh -c 'kubectl -s https://kubernetes.default.svc --certificate-authority ${place}/ca.crt \\
    --token $(cat ${place}/token) -n shop get cm two'`, /two +0/],
  [`k create role scaler --verb get,patch --resource deployments/scale; k create deploy web --image app:1 --replicas 0
    k create rolebinding scaler --role scaler --serviceaccount shop:robot
    soon scaled inside scale deploy web --replicas 1
    not inside delete deploy web`, /web scaled.*cannot delete/s],
  [`${file('two.json', bare('without', { automountServiceAccountToken: false }), byHand)}k apply -f two.json
    k wait --for condition=Ready pod/without pod/by-hand --timeout 90s; not k exec without -- ls ${place}
    k exec by-hand -- kubectl auth whoami`, /No such file.*serviceaccount:shop:robot/s],
  [`t=$(k exec by-hand -- cat ${place}/token); as alice --token $t get cm two; k delete pod by-hand without
    soon 'expired when its pod ended' as alice --token $t get cm two`, /two +0.*logged in/s],
  [`t=$(as dev create token robot); as alice --token $t get cm two; t=$(as dev create token robot --audience vault)
    not as alice --token $t get cm two`,
    /two +0.*must be logged in/s],
  [`t=$(as dev create token robot); k create clusterrolebinding robot --clusterrole edit --serviceaccount shop:robot
    soon vault inside -n bank get secrets; not as alice --token $t -n bank get secrets`,
    /Warning: subjects\[0\] reaches beyond.*vault +Opaque.*is for shop\//s],
  [`not as dev create token robot; not as dev set image deploy/robot main=app:1; not as bob exec deploy/robot -- true
    not as dev get pods --as system:serviceaccount:shop:robot`, /(service account robot of shop may.*){4}/s],
  [`not inside run root --image app:1 --overrides '{"spec":{"hostNetwork":true}}'`, /--host-access/],
  [`t=$(k create token robot); k delete sa robot; k create sa robot; not as alice --token $t get cm`, /logged in/],
]

export const rightSteps: readonly Step[] = [...people, ...pods]
