"""The library `marathon` from PyPI. Each step checks what it gets."""
import os, threading
from marathon import MarathonClient
from marathon.exceptions import MarathonHttpError, NotFoundError
from marathon.models import MarathonApp, MarathonGroup, MarathonHealthCheck
from marathon.models.constraint import MarathonConstraint
from steps import step, wait

client = MarathonClient(os.environ['API'] + '/service/marathon')
events = []


def fails(act, kind):
    try:
        act()
    except kind as error:
        return error


def deployed(result):
    return wait(lambda: any(e.event_type == 'deployment_success' and e.id == result['deploymentId'] for e in events))


threading.Thread(target=lambda: [events.append(e) for e in client.event_stream()], daemon=True).start()
wait(lambda: events)
step('ping', client.ping() == b'pong')
step('get_info', client.get_info().name == 'marathon')
step('get_leader', client.get_leader()['leader'])
app = client.create_app('/py/web', MarathonApp(
    cmd='python3 -m http.server --bind 127.0.0.1 $PORT0', cpus=0.05, mem=64, labels={'TIER': 'front'},
    constraints=[MarathonConstraint('hostname', 'LIKE', 'n[1]')],
    health_checks=[MarathonHealthCheck(protocol='HTTP', path='/', port_index=0)]))
step('create_app', deployed({'deploymentId': app.deployments[0].id}))
step('get_app', client.get_app('/py/web', embed_task_stats=True).task_stats.total_summary.stats.counts.healthy == 1)
step('list_apps', [a.id for a in client.list_apps(label='TIER==front', embed_tasks=True)] == ['/py/web'])
step('get_metrics', client.get_metrics()['gauges']['marathon.apps.active.gauge']['value'] >= 1)
step('scale_app', deployed(client.scale_app('/py/web', delta=1)))
step('update_app, with all that get_app gave', deployed(client.update_app('/py/web', client.get_app('/py/web'))))
before = {task.id for task in client.list_tasks('/py/web')}
step('list_tasks', len(before) == 2)
step('restart_app', deployed(client.restart_app('/py/web')))
wait(lambda: not before & {task.id for task in client.list_tasks('/py/web')})
victim = client.list_tasks('/py/web')[0].id
step('kill_task', client.kill_task('/py/web', victim).id == victim)
versions = client.list_versions('/py/web')
step('list_versions, get_version', client.get_version('/py/web', versions[-1]).instances == 1)
stuck = client.update_app('/py/web', MarathonApp(cpus=64))
step('list_deployments', [d.id for d in client.list_deployments()] == [stuck['deploymentId']])
wait(lambda: client.list_queue())
step('list_queue', client.list_queue(embed_last_unused_offers=True)[0].app.id == '/py/web')
step('a lock', fails(lambda: client.scale_app('/py/web', 3), MarathonHttpError).status_code == 409)
step('rollback_app', deployed(client.rollback_app('/py/web', versions[-1], force=True)))
step('create_group', deployed(client.create_group(MarathonGroup(id='/py/empty'))))
step('get_group', [g.id for g in client.get_group('/py').groups] == ['/py/empty'])
step('list_groups', '/py' in [g.id for g in client.list_groups()])
step('scale_group', deployed(client.scale_group('/py', 0)))
step('delete_app', deployed(client.delete_app('/py/web')))
step('delete_group', client.delete_group('/py')['deploymentId'])
step('an app that is gone', fails(lambda: client.get_app('/py/web'), NotFoundError))
kinds = {e.event_type for e in events}
step('event_stream', {'api_post_event', 'status_update_event', 'health_status_changed_event', 'deployment_info',
                      'deployment_failed', 'group_change_success', 'app_terminated_event'} <= kinds)
