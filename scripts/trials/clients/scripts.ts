/** What people type, and what they have to see. */
export type Case = readonly [name: string, script: string, said: RegExp]

const pod = (name: string, container: object) =>
  `echo '${JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      terminationGracePeriodSeconds: 1,
      nodeSelector: { 'kubernetes.io/hostname': 'n2' },
      volumes: [{ name: 'runs' }],
      containers: [
        {
          name: 'main',
          image: 'nginx:1.16.0',
          volumeMounts: [{ name: 'runs', mountPath: '/runs' }],
          ...container,
        },
      ],
    },
  })}' | kubectl apply -f -; kubectl wait --for=condition=Ready pod/${name} --timeout=300s`

const shell = (script: string) => ({ command: ['sh', '-c', script] })
const servers = 'httpd -p 80 -h /www; httpd -p 127.0.0.1:81 -h /www; seq 10; echo oh >&2; exec cat'
const crashing = `ls /old 2>/dev/null; touch /old
  n=$(ls /runs | wc -l); touch /runs/$n; echo run$n; [ $n = 2 ] && sleep 9999`

/** The clients talk to the first agent, and the pods are on the second machine. */
export const podsForStreams = [
  pod('far', { ...shell(servers), stdin: true }),
  pod('again', shell(crashing)),
  pod('terminal', { ...shell('echo begun; exec sh'), stdin: true, tty: true }),
  'kubectl exec far -- sh -c "head -c 3000000 /dev/urandom > /www/large"',
  'until kubectl logs again | grep -q run2; do sleep 1; done',
].join('\n')

const forwarding = (ports: string, script: string) =>
  `: >forward.log; kubectl port-forward far ${ports} >forward.log 2>&1 & trap "kill $! 2>/dev/null || :" EXIT
   until grep -q Forwarding forward.log; do sleep 0.2; done; ${script}`

const deployment = (field: string) =>
  `kubectl create deployment d --image=nginx:1.16.0 --replicas=0 --dry-run=client -o yaml | sed s/replicas/${field}/`

// biome-ignore format: a table
export const kubectlCases: readonly Case[] = [
  ['logs', 'kubectl logs far | grep -v hey | sort -n | xargs', /^oh 1 2 3 4 5 6 7 8 9 10$/m],
  ['logs --tail --timestamps', 'kubectl logs again --tail=1 --timestamps --since=1h', /^\S+T\S+\.\d{9}Z \w+\n$/],
  ['logs --limit-bytes', 'kubectl logs terminal --limit-bytes=3 -f', /^beg$/],
  ['logs --previous, of a container that has none of the files of the last',
    'kubectl logs again; kubectl logs -p again',
    /^run2\nrun1\n$/],
  ['exec', 'kubectl exec far -- sh -c "echo out; echo err >&2; cat; exit 7" 2>err || echo $?; cat err', /^out\n7\nerr/],
  ['exec -i', 'head -c 3000000 /dev/zero | kubectl exec -i far -- wc -c', /^3000000$/m],
  ['exec -it', `sleep 5 | script -qec "stty rows 31 cols 97; kubectl exec -it far -- sh -c 'sleep 1; stty size'"`,
    /31 97/],
  ['cp',
    'kubectl cp far:/www/large large; kubectl cp large far:/copy; kubectl exec far -- cmp /copy /www/large; ls -l',
    /3000000 .* large/],
  ['attach',
    '(echo hey$$; sleep 20) | kubectl attach -i far >heard & until grep hey$$ heard; do sleep 1; done; kill $!',
    /^hey\d+$/m],
  ['attach -it',
    `(sleep 5; echo 'echo $((6 * 7))'; sleep 3) | timeout 15 script -qec "kubectl attach -it terminal" || :`,
    /^42\r/m],
  ['run -i --rm',
    `echo hi | kubectl run once -i --rm --restart=Never --image=nginx:1.16.0 -- sh -c 'tr a-z A-Z; exit 3' || echo $?`,
    /^HI$.*^3$/ms],
  ['port-forward, to a port that is not declared and to one on the loopback',
    forwarding('18080:80 18081:81', 'curl -s 127.0.0.1:18080 127.0.0.1:18081'), /^(hello from a container\n){2}$/],
  ['port-forward, eight downloads at once',
    forwarding('18080:80', `(kubectl exec far -- md5sum /www/large
      seq 8 | xargs -P8 -I{} sh -c 'curl -s 127.0.0.1:18080/large | md5sum') | cut -c1-32 | uniq -c`), /^ +9 \w+\n$/],
  ['port-forward to a closed port',
    forwarding('18080:82', 'curl -s 127.0.0.1:18080 || :; until grep ECONN forward.log; do sleep 1; done'),
    /error forwarding port 82/],
  ['top', 'kubectl top nodes; kubectl top pods --containers', /^n2 +\d+m .*^far +main +\d+m +\d+Mi/ms],
  ['explain', 'kubectl explain deployment.spec.template.spec.containers.ports', /containerPort\s+<integer> -required-/],
  ['an unknown field', `${deployment('replicaz')} | kubectl apply -f - || :`, /unknown field "(spec\.)?replicaz"/],
  ['a dry run', `${deployment('replicas')} | kubectl apply --dry-run=server -f -`, /created \(server dry run\)/],
  ['from the side of the client to that of the server, and a conflict',
    `${deployment('replicas')} >d.yaml; kubectl apply -f d.yaml; kubectl apply -f d.yaml
     sed s/1.16.0/2/ d.yaml | kubectl apply --server-side -f -; kubectl set image deployment/d nginx=nginx:3
     kubectl apply --server-side -f d.yaml || kubectl delete -f d.yaml`,
    /serverside-applied.*conflict with "kubectl-set" .*containers\[name="nginx"\]\.image/s],
]

// biome-ignore format: a table
export const helmCases: readonly Case[] = [
  ['install',
    'rm -rf chart; helm create chart; helm install web chart --wait; kubectl get deployment', /web-chart +1\/1/],
  ['list', 'helm list', /web\s+default\s+1\s.*deployed/],
  ['status', 'helm status web', /STATUS: deployed/],
  ['upgrade', 'helm upgrade web chart --set replicaCount=2,podLabels.a=b --wait; kubectl get pods -l a=b',
    /REVISION: 2.*(web-chart\S+ +1\/1 +Running.*){2}/s],
  ['history', 'helm history web', /1\s.*superseded.*\n2\s.*deployed/],
  ['get', 'helm get values web', /replicaCount: 2/],
  ['rollback',
    `helm rollback web 1 --wait; kubectl get deployment web-chart -o jsonpath='{.spec.replicas} [{..labels.a}]'`,
    /^1 \[\]$/m],
  ['test', 'helm test web --logs', /Phase: +Succeeded.*hello from a container/s],
  ['uninstall',
    'helm uninstall web --wait; kubectl delete pod web-chart-test-connection; kubectl get deploy,secret,sa -o name',
    /^(?!.*(\/web-chart|helm\.release)).*uninstalled/s],
]
