"""A framework on pymesos. It runs the tasks of $PLAN, and notes all that it hears. frameworks.ts has the rules."""
import json
import os
import sys
import time

import pymesos

NAME = os.environ['NAME']
log = open(f"{os.environ['WORK']}/{NAME}.log", 'a', buffering=1)
plan = {task['name']: task for task in json.loads(os.environ['PLAN'])}
waiting = list(plan.values())


def note(*words):
    print(*words, file=log)


def room(cpus, mem=32):
    amounts = {'cpus': cpus, 'mem': mem}
    return [{'name': name, 'type': 'SCALAR', 'scalar': {'value': value}} for name, value in amounts.items()]


def operation_of(task, offer):
    info = {'name': task['name'], 'task_id': {'value': task['name']}, 'agent_id': offer['agent_id']}
    info['resources'] = room(task['cpus'], task.get('mem', 32))
    executor = {'executor_id': {'value': task['name']}, 'framework_id': offer['framework_id'], 'resources': room(0.01)}
    if task.get('kind') == 'executor':
        line = f'{sys.executable} {os.path.dirname(os.path.abspath(__file__))}/executor.py'
        info['executor'] = {**executor, 'resources': room(0.01, 128), 'command': {'value': line}}
        info['data'] = pymesos.encode_data(task['command'].encode())
    else:
        info['command'] = {'value': task['command']}
    if 'image' in task:
        info['container'] = {'type': 'DOCKER', 'docker': {'image': task['image'], 'network': 'BRIDGE'}}
    if task.get('kind') != 'group':
        return {'type': 'LAUNCH', 'launch': {'task_infos': [info]}}
    group = {'executor': {**executor, 'type': 'DEFAULT'}, 'task_group': {'tasks': [info]}}
    return {'type': 'LAUNCH_GROUP', 'launch_group': group}


def attempt(call, *arguments):
    """The driver ends with the first exception, so a call that meets a dead agent must not raise one."""
    try:
        call(*arguments)
    except Exception as error:
        note('refused', repr(error)[:300])


class Framework(pymesos.Scheduler):
    subscriptions = 0

    def registered(self, driver, *_):
        self.subscriptions += 1
        note('subscribed', driver.framework_id)
        attempt(driver.reconcileTasks, [])

    reregistered = registered

    def resourceOffers(self, driver, offers):
        for offer in offers:
            free = sum(each['scalar']['value'] for each in offer['resources'] if each['name'] == 'cpus')
            operations = []
            for task in list(waiting):
                if task.get('host') in (None, offer['url']['address']['ip']) and task['cpus'] <= free + 1e-9:
                    free -= task['cpus']
                    waiting.remove(task)
                    operations.append(operation_of(task, offer))
            if operations:
                attempt(driver.acceptOffers, offer['id'], operations, {'refuse_seconds': 1})
            else:
                attempt(driver.declineOffer, offer['id'], {'refuse_seconds': 1})

    def statusUpdate(self, driver, status):
        task, state = plan[status['task_id']['value']], status['state']
        note('update', task['name'], state, status.get('uuid', '-'), status.get('message', ''))
        if state == 'TASK_RUNNING' and task.get('isWithheld') and self.subscriptions == 1:
            return
        attempt(driver.acknowledgeStatusUpdate, status)
        if state == 'TASK_RUNNING' and task['end'] == 'TASK_KILLED':
            attempt(driver.killTask, status['task_id'])
        if task.get('isRetried') and state in ('TASK_DROPPED', 'TASK_LOST'):
            waiting.append(task)

    def frameworkMessage(self, driver, executor, agent, data):
        note('message', pymesos.decode_data(data).decode())

    def error(self, driver, message):
        note('error', message)


info = {'user': 'root', 'name': NAME, 'checkpoint': True, 'failover_timeout': 600}
info['capabilities'] = [{'type': 'PARTITION_AWARE'}, {'type': 'MULTI_ROLE'}]
info['roles'] = [NAME]
driver = pymesos.MesosSchedulerDriver(
    Framework(), info, os.environ['MASTER'], implicit_acknowledgements=False, principal=NAME, secret=os.getenv('SECRET')
)
driver.start()
while not os.path.exists(f"{os.environ['WORK']}/teardown"):
    time.sleep(0.2)
driver.stop()
driver.join()
