/** The other kinds, the streams of pods, and jobs that are changed from both sides. */
import { container, core, file, type Stories, service, workload } from './story.ts'

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } }
const withData = [container({ volumeMounts: [{ name: 'data', mountPath: '/data' }] })]
const set = workload(
  'StatefulSet',
  'db',
  {
    replicas: 2,
    serviceName: 'db',
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  },
  { containers: withData },
)
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'files' } }]
const user = workload('Deployment', 'user', {}, { containers: withData, volumes })
const files = core('PersistentVolumeClaim', 'files', { spec: claim })
const pair = core('Pod', 'pair', {
  spec: { containers: [container({ stdin: true }), { name: 'other', image: 'app:2' }] },
})
const configured = container({
  envFrom: [{ configMapRef: { name: 'plain' } }],
  volumeMounts: [{ name: 'key', mountPath: '/key' }],
})
const reader = core('Pod', 'reader', {
  spec: { containers: [configured], volumes: [{ name: 'key', secret: { secretName: 'key' } }] },
})
const native = {
  id: 'sides/native',
  priority: 70,
  update: { minHealthyTime: '0s' },
  tasks: [
    {
      name: 'main',
      docker: { image: 'app:1', shmSize: 99 },
      ports: [{ name: 'http', container: 80 }],
    },
  ],
}

export const kindStories: Stories = {
  streams: [
    [
      `${file('pair.json', pair)}k apply --server-side -f pair.json; k wait --for=condition=Ready po/pair; k get po`,
      /pair +2\/2 +Running/,
    ],
    [
      'k logs pair -c other --timestamps --since=1h; k logs pair --all-containers --prefix --tail=1',
      /Z line 1 of pair.*pair\/other/s,
    ],
    [
      'echo in | k exec -i pair -c main -- cat; k exec pair -c other -- sh -c "exit 7" || echo "code $?"',
      /^in$.*code 7/ms,
    ],
    [`script -qec "$K exec -it pair -c main -- tty" /dev/null </dev/null`, /\/dev\/pts/],
    [
      `head -c 3000000 /dev/urandom > there; k cp there pair:/tmp/f -c main; k cp pair:/tmp/f back -c main
       cmp there back; echo same`,
      /same/,
    ],
    [
      'echo hello | "$K" attach -i pair -c main > heard & soon hello cat heard; kill $! || true',
      /hello/,
    ],
    ['"$K" port-forward pair 18080:80 & soon pair curl -s 127.0.0.1:18080; kill $!', /^pair$/m],
    [
      `k run count --image=app:1 --restart=Never -- sh -c "echo 1; sleep 3; echo 2"; soon 1 k logs count
       k logs -f count`,
      /^1\n2$/m,
    ],
    [
      'soon Completed k get po count; echo asked | k run once -i --rm --restart=Never --image=app:1 -- cat',
      /asked.*deleted/s,
    ],
    [
      'k run brief --image=app:1; k wait --for=condition=Ready po/brief; k delete po brief --force; not k get po brief',
      /"brief" not found/,
    ],
    [
      'k delete po pair --wait=false; k wait --for=delete po/pair || true; not k get po pair',
      /"pair" not found/,
    ],
  ],
  settings: [
    [
      `${file('reader.json', reader)}k apply -f reader.json; k create cm plain --from-literal=A=first
      k create secret generic key --from-literal=word=opensesame; k wait --for=condition=Ready po/reader --timeout=2m`,
      /condition met/,
    ],
    [
      `k exec reader -- sh -c 'echo $A; cat /key/word'; k get secret key -o jsonpath={.data.word} | base64 -d`,
      /first\n(opensesame){2}/,
    ],
    [
      `k patch secret key -p '{"stringData":{"word":"changed"}}'; soon changed k exec reader -- cat /key/word`,
      /changed/,
    ],
  ],
  state: [
    [
      `${file('db.json', set)}k apply -f db.json; k rollout status sts/db; k get sts,po,pvc`,
      /2\/2.*db-0 .*db-1 .*data-db-1 +Bound/s,
    ],
    [
      'k exec db-1 -- sh -c "echo kept > /data/f"; k delete po db-1; soon kept k exec db-1 -- cat /data/f',
      /kept/,
    ],
    [
      'k set image sts/db main=app:2; k rollout status sts/db; k rollout undo sts/db; k get sts -o wide',
      /rolled back.*app:1/s,
    ],
    ['k delete sts db; k delete pvc --all; k get pvc', /No resources/],
    [
      `${file('user.json', user, files)}k apply -f user.json; k rollout status deploy/user; k get pvc`,
      /files +Bound/,
    ],
    [
      'k delete pvc files --wait=false; k get pvc; k delete deploy user; soon "No resources" k get pvc',
      /Terminating/,
    ],
    [
      `${file('all.json', workload('DaemonSet', 'all'))}k apply -f all.json; k rollout status ds/all; k get ds`,
      /all +5 +5 +5 +5 +5/,
    ],
  ],
  batches: [
    [
      `k create job good --image=app:1 -- echo done; k wait --for=condition=Complete job/good; k logs job/good
       k get job`,
      /^done$.*Complete +1\/1/ms,
    ],
    [
      `k create job bad --image=app:1 --dry-run=client -o json -- false |
       sed 's/"template"/"backoffLimit": 0, &/' | k create -f -
      k wait --for=condition=Failed job/bad; k get po -l job-name=bad`,
      /bad-\S+ +0\/1 +Error/,
    ],
    [
      `k create cronjob often --image=app:1 --schedule="@every 5s" -- echo ran
       soon "often-[0-9]+ +Complete" k get job`,
      /often/,
    ],
    [
      `k patch cronjob often -p '{"spec":{"suspend":true}}'; k get cronjob; starling jobs`,
      /True.*often.cronjob.*paused/s,
    ],
    [
      'k logs $(k get job -o name | grep often | head -1); k delete job --all; k get job',
      /^ran$.*No resources/ms,
    ],
    [
      'k create job now --from=cronjob/often; k wait --for=condition=Complete job/now',
      /condition met/,
      21,
    ],
  ],
  nodes: [
    [
      'k label no n2 disk=ssd; k cordon n2; k get no -l disk; starling nodes',
      /SchedulingDisabled.*n2 .*cordoned/s,
    ],
    [
      'k uncordon n2; k taint no n2 a=b:NoSchedule; k taint no n2 a-',
      /Warning: .*do not affect scheduling.*untainted/s,
    ],
    [
      `k create deploy kept --image=app:1 --replicas=2; k rollout status deploy/kept
       k create pdb kept --selector=app=kept --min-available=2`,
      /created/,
    ],
    [
      `k get po -o jsonpath={.items[0].spec.nodeName} > node
       not k drain $(cat node) --pod-selector=app=kept --timeout=3s`,
      /disruption budget/,
    ],
    [
      `k delete pdb kept; k drain $(cat node) --pod-selector=app=kept; k rollout status deploy/kept
       k get po -o wide | not grep " $(cat node) "; k uncordon $(cat node)`,
      /evicted/,
    ],
  ],
  sides: [
    [
      `${file('ours.json', service('ours'), workload('Deployment', 'ours'))}k apply -f ours.json
       starling scale sides/ours 2; soon 2/2 k get deploy`,
      /ours +2\/2/,
    ],
    [
      'starling services; starling stop sides/ours --yes; not k get deploy ours',
      /sides\/ours.*not found/s,
    ],
    [
      `${file('native.json', native)}starling run native.json --wait; k scale deploy native --replicas=2
       soon 2/2 k get deploy`,
      /native +2\/2/,
    ],
    [
      `k set image deploy/native main=app:2
       k rollout status deploy/native; curl -s $STARLING_API/v1/jobs/sides%2Fnative`,
      /^(?=.*"priority":70)(?=.*"shmSize":99)(?=.*app:2)/s,
    ],
    [
      'k rollout undo deploy/native; k rollout status deploy/native; k get deploy -o wide',
      /native +2\/2 .*app:1/,
    ],
    ['k expose deploy native --port=80; soon ":[0-9]+," k get endpoints native', /native/],
    ['k delete deploy native; starling jobs | not grep sides/', /deleted/],
  ],
}
