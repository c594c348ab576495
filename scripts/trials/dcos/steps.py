"""What the scripts for the libraries of Python share."""
import time


def wait(condition):
    end = time.time() + 120
    while not condition():
        assert time.time() < end, 'not in time'
        time.sleep(0.2)
    return True


def step(name, holds):
    assert holds, name
    print('ok', name)
