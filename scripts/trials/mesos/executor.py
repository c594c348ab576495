"""An executor on pymesos. The data of a task is a line for the shell."""
import subprocess
import threading
import time

import pymesos


class Shell(pymesos.Executor):
    def launchTask(self, driver, task):
        threading.Thread(target=self.run, args=(driver, task)).start()

    def run(self, driver, task):
        driver.sendStatusUpdate({'task_id': task['task_id'], 'state': 'TASK_RUNNING'})
        driver.sendFrameworkMessage(pymesos.encode_data(b'greetings from ' + task['name'].encode()))
        code = subprocess.call(pymesos.decode_data(task['data']), shell=True)
        end = {'task_id': task['task_id'], 'state': 'TASK_FAILED' if code else 'TASK_FINISHED'}
        # pymesos forgets an update that it could not send. This one keeps its uuid from try to try.
        while True:
            try:
                return driver.sendStatusUpdate(end)
            except Exception:
                time.sleep(1)


pymesos.MesosExecutorDriver(Shell()).run()
