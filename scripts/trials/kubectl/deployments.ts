/** The life of a Deployment and its Service, with every way of reading and changing them. */
import { container, file, type Stories, service, workload } from './story.ts'

const site = (image: string, env: object[], more: object = {}) =>
  workload(
    'Deployment',
    'site',
    { replicas: 2, ...more },
    { containers: [container({ image, env })] },
  )
const [a, b] = ['A', 'B'].map((name) => ({ name, value: name })) as [object, object]
const files =
  file('first.json', site('app:1', [a, b]), service('site')) +
  file('second.json', site('app:2', [b]), service('site'))
const policy = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'closed' },
  spec: { podSelector: {} },
}
const rolledOut = 'k rollout status deploy/site'
const imageNow = "k get deploy site -o jsonpath='image={..containers[0].image}'"

export const deploymentStories: Stories = {
  reading: [
    ['k version; k cluster-info; k api-versions', /Server Version.*is running at.*batch\/v1/s],
    ['k api-resources; k get --raw /healthz', /statefulsets +sts +apps\/v1.*ok/s],
    ['k explain statefulset.spec.replicas', /desired number of replicas/],
    ['k auth can-i delete secrets; k auth can-i --list', /yes.*\*\.\*/s],
    [`${files}k apply -f first.json; ${rolledOut}`, /site created.*site created.*successfully/s],
    [
      'k get all -o wide',
      /pod\/site-\S+ +1\/1 +Running.*service\/site +ClusterIP +10\..*2\/2.*replicaset/s,
    ],
    [
      'k get deploy,svc -o yaml; k get po -o name --chunk-size=1',
      /kind: List.*(pod\/site-\S+\n){2}$/s,
    ],
    [
      "k get po -A -l 'app in (site,other),!absent' --show-labels --sort-by=.spec.nodeName",
      /reading +site-.*app=site/,
    ],
    [
      'k get po --field-selector=status.phase!=Running; not k get deploy none',
      /No resources.*"none" not found/s,
    ],
    [
      'k describe deploy site; k describe po; k describe svc site',
      /NewReplicaSet: +site-.*Scheduled.*Endpoints: +\d/s,
    ],
    ['k get events; k get endpoints', /Started container main.*site +[\d.]+:\d+,[\d.]+:\d+/s],
    ['k events; k __complete get svc ""', /Scheduled.*^site$/ms, 27],
    [
      'k get no -o wide; k describe no $(k get po -o jsonpath={.items[0].spec.nodeName})',
      /n5 +Ready.*reading +site-/s,
    ],
    ['soon n5 k top nodes; soon main k top pods --containers', /n5 +\d+m.*site-\S+ +main +\d+m/s],
    [
      'k wait --for=condition=Available deploy/site; k wait --for=condition=Ready po --all',
      /(condition met\n.*){3}/s,
    ],
    [
      `"$K" get po -w > seen & soon Running cat seen; k delete $(k get po -o name | head -1)
       soon Pending cat seen; kill $!`,
      /Terminating.*Pending/s,
    ],
  ],
  changing: [
    [
      `${files}k apply -f first.json; k apply -f first.json; k diff -f first.json`,
      /created.*site unchanged\n.*site unchanged/s,
    ],
    [
      `not k diff -f second.json; k apply --dry-run=server -f second.json; ${imageNow}`,
      /\+ +image: app:2.*server dry run.*image=app:1/s,
    ],
    [
      `${file('typo.json', site('app:1', [], { replica: 1 }))}not k apply -f typo.json`,
      /unknown field/,
    ],
    [
      `k apply -f second.json; ${rolledOut}; k get po -o jsonpath={..env}`,
      /(\[\{"name":"B","value":"B"\}\] ?){2}/,
    ],
    [
      `k rollout history deploy/site --revision=1; k rollout undo deploy/site; ${imageNow}`,
      /app:1.*rolled back.*image=app:1/s,
    ],
    ['k rollout history deploy/site', /^2 .*\n3 /m],
    [
      `k rollout pause deploy/site; k set image deploy/site main=app:3; k get rs -o wide > sets; not grep app:3 sets`,
      /paused/,
    ],
    [
      `k rollout resume deploy/site; ${rolledOut}; k exec deploy/site -- true; k get rs -o wide`,
      / 2 +2 +2 .*app:3/,
    ],
    [
      `k get po -o name > old; k rollout restart deploy/site; ${rolledOut}
       k get po | grep Running | grep -cvFf <(cut -d/ -f2 old)`,
      /^2$/m,
    ],
    [
      'k scale deploy/site --replicas=3; not k scale deploy/site --current-replicas=2 --replicas=1',
      /scaled.*Expected replicas to be 2, was 3/s,
    ],
    ['k scale deploy/site --current-replicas=3 --replicas=1; soon 1/1 k get deploy', /1\/1/],
    [`KUBE_EDITOR='sed -i s/app:3/app:2/' k edit deploy site; ${imageNow}`, /edited.*image=app:2/s],
    [
      'k set env deploy/site C=c; k set resources deploy/site --requests=cpu=0.2; k get deploy site -o yaml',
      /name: C.*cpu: 200m/s,
    ],
    [
      `k patch deploy site --type=merge -p '{"metadata":{"labels":{"x":"1"}}}'; k label deploy site y=2
       k patch deploy site --type=json -p '[{"op":"remove","path":"/metadata/labels/x"}]'; k get deploy --show-labels`,
      /app=site,y=2$/m,
    ],
    ['k get svc site -o json > old; k annotate svc site a=b; not k replace -f old', /Conflict/],
    [
      'k get svc site -o json | k replace -f -; k get svc site -o json | k replace --force -f -',
      /replaced.*replaced/s,
    ],
    [
      `not k apply --server-side --field-manager=other -f first.json
       k apply --server-side --force-conflicts -f first.json`,
      /conflict.*serverside-applied/s,
    ],
    [
      `${file('alone.json', site('app:1', [a, b]))}k apply -f first.json; k apply -f alone.json --prune -l app=site`,
      /service\/site pruned/,
      27,
    ],
    [
      `mkdir -p over; cp alone.json over; echo '{resources: [alone.json], namePrefix: my-}' > over/kustomization.yaml
       k apply -k over`,
      /my-site created/,
      27,
    ],
    [
      `${rolledOut}; k delete deploy site --cascade=orphan; k get rs; k apply -f alone.json; ${rolledOut}`,
      /deleted.*^site-\S+ +2 +2 +2.*created.*successfully/ms,
    ],
    [
      `k delete deploy site --dry-run=server; k get deploy site; k delete deploy --all
       soon "No resources" k get po,rs`,
      /dry run.*NAME.*deleted/s,
    ],
  ],
  failing: [
    [
      'k create deploy big --image=app:1; k set resources deploy/big --requests=cpu=99; soon Pending k get po',
      /Pending/,
    ],
    ['soon FailedScheduling k get events', /fits on no node \(cpu/],
    [
      'k create deploy absent --image=app:absent; soon ImagePull k get po -l app=absent',
      /0\/1 +ImagePullBackOff/,
    ],
    [
      `k patch deploy absent -p '{"spec":{"progressDeadlineSeconds":2}}'; not k rollout status deploy/absent`,
      /exceeded its progress deadline/,
    ],
    [
      'k create deploy crash --image=app:1 -- sh -c "echo why; exit 3"; soon CrashLoop k get po -l app=crash',
      /CrashLoopBackOff/,
    ],
    ['k logs deploy/crash; k describe po -l app=crash', /^why$.*Exit Code: +3/ms],
    [`${file('policy.json', policy)}not k apply -f policy.json`, /Forbidden.*cannot restrict/s],
    [
      'k autoscale deploy crash --max=2; k create sa robot; k get hpa',
      /autoscaled.*robot created.*Deployment\/crash +cpu: <unknown>\/80%/s,
    ],
  ],
}
