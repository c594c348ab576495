"""The libraries `chronos-python` and `dcos-metronome` from PyPI. Each step checks what it gets."""
import os
import chronos
from google.protobuf.json_format import ParseDict
from metronome import MetronomeClient
from metronome.models import JobRun, JobSpec, ScheduleSpec
from steps import step, wait

client = chronos.connect([os.environ['API'].removeprefix('http://')])
small = dict(owner='', disabled=False, cpus=0.05, mem=32, disk=0)
first = dict(small, name='First_Job', command='true', schedule='R1//PT1H', epsilon='PT15M')


def job(name):
    return client.search(name=name)[0]


client.add(dict(first, schedule='R/2099-01-01T00:00:00.000Z/P1D'))
client.add(dict(small, name='second', command='true', parents=['First_Job']))
step('Chronos: add, list', [each['name'] for each in client.list()] == ['First_Job', 'second'])
client.update(first)
step('Chronos: update, and the run of its time', wait(lambda: job('First')['successCount'] == 1))
step('Chronos: the job after it', wait(lambda: job('second')['successCount'] == 1))
step('Chronos: job_stat', client.job_stat('second')['histogram']['count'] == 1)
step('Chronos: scheduler_graph', 'link,First_Job,second' in client.scheduler_graph())
step('Chronos: scheduler_stat_99th', len(client.scheduler_stat_99th()) == 2)
client.update(dict(job('second'), command='sleep 3600', disabled=True))
client.run('second')
step('Chronos: run', wait(lambda: 'second,success,running' in client.scheduler_graph()) and job('second')['disabled'])
client.delete_tasks('second')
step('Chronos: delete_tasks', wait(lambda: job('second')['errorCount'] == 1))
for name in ['second', 'First_Job']:
    client.delete(name)
step('Chronos: delete', client.search() == [])

client = MetronomeClient(os.environ['API'] + '/service/metronome')
spec = ParseDict(dict(id='py', run=dict(cmd='sleep 3600', cpus=0.05, mem=32, disk=0)), JobSpec())
times = ParseDict(dict(id='s', cron='0 0 * * *', enabled=True), ScheduleSpec())
step('Metronome: ping', client.ping() == 'pong')
step('Metronome: create_job', client.create_job(spec).run.cmd == 'sleep 3600')
step('Metronome: list_jobs', [each.id for each in client.list_jobs(schedules=True)] == ['py'])
spec.description = 'changed'
client.update_job('py', spec)
step('Metronome: update_job, get_job', client.get_job('py').description == 'changed')
step('Metronome: create_schedule', client.create_schedule('py', times).nextRunAt.endswith('T00:00:00.000+0000'))
times.cron = '0 1 * * *'
client.update_schedule('py', 's', times)
step('Metronome: update_schedule, list_schedules', client.list_schedules('py')[0].cron == '0 1 * * *')
run = client.run_job('py')
step('Metronome: run_job, get_run', wait(lambda: client.get_run('py', run.id).status == JobRun.ACTIVE))
client.stop_run('py', run.id)
step('Metronome: stop_run, list_runs', wait(lambda: client.list_runs('py') == []))
client.delete_job('py')
step('Metronome: delete_job', client.list_jobs() == [])
