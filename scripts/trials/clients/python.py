"""Uses the cluster with the libraries for Python. Each line that it prints is a thing that has worked."""
import socket
import time

import kr8s
import lightkube
from kr8s.objects import Deployment, Pod
from kubernetes import client, config, dynamic, utils, watch
from kubernetes.stream import portforward, stream
from lightkube.models.meta_v1 import ObjectMeta
from lightkube.resources.core_v1 import ConfigMap, Node

config.load_kube_config()
core, apps = client.CoreV1Api(), client.AppsV1Api()
space = 'python'
request = b'GET / HTTP/1.0\r\n\r\n'


def check(name, holds):
    assert holds, name
    print(name, flush=True)


def eventually(condition):
    for _ in range(600):
        if condition():
            return True
        time.sleep(0.5)
    return False


def read_all(connection):
    return b''.join(iter(lambda: connection.recv(4096), b''))


def deployment(name):
    container = {'name': 'web', 'image': 'nginx:1.16.0'}
    template = {'metadata': {'labels': {'app': name}}, 'spec': {'containers': [container], 'terminationGracePeriodSeconds': 1}}
    spec = {'selector': {'matchLabels': {'app': name}}, 'template': template}
    return {'apiVersion': 'apps/v1', 'kind': 'Deployment', 'metadata': {'name': name, 'namespace': space}, 'spec': spec}


def try_kubernetes():
    check('kubernetes: list', len(core.list_node().items) == 3)
    core.create_namespace({'metadata': {'name': space}})
    check('kubernetes: create', apps.create_namespaced_deployment(space, deployment('web')).spec.replicas == 1)
    events = watch.Watch().stream(core.list_namespaced_pod, space, timeout_seconds=300)
    pod = next(event['object'] for event in events if event['object'].status.phase == 'Running').metadata.name
    check('kubernetes: watch', pod.startswith('web-'))
    patched = apps.patch_namespaced_deployment('web', space, {'metadata': {'labels': {'a': 'b'}}})
    check('kubernetes: patch', patched.metadata.labels['a'] == 'b')
    check('kubernetes: log', eventually(lambda: 'serving' in core.read_namespaced_pod_log(pod, space)))
    shell = stream(core.connect_get_namespaced_pod_exec, pod, space, command=['sh', '-c', 'read a; echo $a$a; exit 7'],
                   stdin=True, stdout=True, stderr=True, tty=False, _preload_content=False)
    shell.write_stdin('x\n')
    shell.run_forever(timeout=120)
    check('kubernetes: exec', (shell.read_stdout(), shell.returncode) == ('xx\n', 7))
    forwarded = portforward(core.connect_get_namespaced_pod_portforward, pod, space, ports='80').socket(80)
    forwarded.setblocking(True)
    forwarded.sendall(request)
    check('kubernetes: port-forward', b'hello' in read_all(forwarded))
    check('kubernetes: scale', apps.patch_namespaced_deployment_scale('web', space, {'spec': {'replicas': 0}}).status)
    settings = {'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': {'name': 'settings', 'namespace': space}}
    utils.create_from_yaml(client.ApiClient(), yaml_objects=[{**settings, 'data': {'a': '1'}}])
    check('kubernetes: create_from_yaml', core.read_namespaced_config_map('settings', space).data == {'a': '1'})
    maps = dynamic.DynamicClient(client.ApiClient()).resources.get(api_version='v1', kind='ConfigMap')
    applied = maps.server_side_apply(body={**settings, 'data': {'b': '2'}}, field_manager='trial')
    check('kubernetes: dynamic apply', dict(applied.data) == {'a': '1', 'b': '2'})
    apps.delete_namespaced_deployment('web', space)
    check('kubernetes: delete', apps.list_namespaced_deployment(space).items == [])


def try_kr8s():
    check('kr8s: list', len(list(kr8s.get('nodes'))) == 3)
    made = Deployment(deployment('other'))
    made.create()
    check('kr8s: create', made.exists())
    made.wait('condition=Available', timeout=300)
    pod: Pod = made.pods()[0]
    check('kr8s: wait', eventually(pod.ready))
    check('kr8s: log', eventually(lambda: 'serving' in ''.join(pod.logs())))
    check('kr8s: exec', pod.exec(['echo', 'hi']).stdout == b'hi\n')
    with pod.portforward(remote_port=80, local_port='auto') as port, socket.create_connection(('127.0.0.1', port)) as one:
        one.sendall(request)
        check('kr8s: port-forward', b'200' in one.recv(4096))
    made.scale(0)
    check('kr8s: scale', made.replicas == 0)
    made.delete()
    check('kr8s: delete', not made.exists())


def try_lightkube():
    light = lightkube.Client(namespace=space, field_manager='trial')
    check('lightkube: list', len(list(light.list(Node))) == 3)
    check('lightkube: apply', light.apply(ConfigMap(metadata=ObjectMeta(name='light'), data={'a': '1'})).data == {'a': '1'})
    check('lightkube: watch', next(light.watch(ConfigMap, fields={'metadata.name': 'light'}))[0] == 'ADDED')
    light.delete(ConfigMap, 'light')
    check('lightkube: delete', 'light' not in [each.metadata.name for each in light.list(ConfigMap)])


try_kubernetes()
try_kr8s()
try_lightkube()
core.delete_namespace(space)
