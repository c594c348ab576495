"""kafka-client.py APIS…: writes numbers to a topic with three copies and reads them, until its input ends.

Each number that all copies have confirmed becomes a line of the output. The last line counts those that were lost.
"""

import json
import os
import sys
import threading
import time
from contextlib import closing

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewTopic
from kafka.errors import KafkaError
from services import endpoints_of

TOPIC = "trial"
ended = threading.Event()
read = threading.Event()
followed = []


def servers():
    while not (found := endpoints_of("kafka", sys.argv[1:])):
        time.sleep(1)
    return [f"{each['host']}:{each['port']}" for each in found]


def settings():
    login = {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "PLAIN", "sasl_plain_username": "kafka"}
    password = os.environ["PASSWORD"]
    return {"bootstrap_servers": servers(), **({**login, "sasl_plain_password": password} if password else {})}


def follow():
    """Reads as a member of a group while the others write, and then the rest. The group remembers how far it was."""
    while True:
        try:
            # An abandoned consumer would stay in the group, and keep its partitions for five minutes.
            consumer = KafkaConsumer(TOPIC, **settings(), group_id="trial", auto_offset_reset="earliest")
            with closing(consumer):
                while not read.is_set():
                    found = consumer.poll(timeout_ms=1000)
                    followed.extend(int(message.value) for messages in found.values() for message in messages)
            return
        except KafkaError as error:
            # It fails at once when no broker runs.
            print(f"the reader restarts after {len(followed)} messages: {error!r}", file=sys.stderr, flush=True)


def read_all():
    consumer = KafkaConsumer(**settings(), enable_auto_commit=False)
    partitions = [TopicPartition(TOPIC, i) for i in consumer.partitions_for_topic(TOPIC)]
    consumer.assign(partitions)
    consumer.seek_to_beginning()
    ends = consumer.end_offsets(partitions)
    numbers = []
    while any(consumer.position(each) < ends[each] for each in partitions):
        for messages in consumer.poll(timeout_ms=1000).values():
            numbers.extend(int(message.value) for message in messages)
    return numbers


KafkaAdminClient(**settings()).create_topics([NewTopic(TOPIC, 3, 3)])
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
reader = threading.Thread(target=follow)
reader.start()
producer = KafkaProducer(**settings(), acks="all", request_timeout_ms=1000 * int(os.environ.get("TIMEOUT", 30)))
confirmed = []
number = 0
while not ended.is_set():
    try:
        producer.send(TOPIC, str(number).encode(), partition=number % 3).get(timeout=180)
        confirmed.append(number)
        print(number, flush=True)
    except KafkaError as error:
        print("failed", flush=True)
        print(f"{number}: {error!r}", file=sys.stderr, flush=True)
    number += 1
    time.sleep(0.01)
# The last write may have been confirmed long after the input had ended, and the group may still be forming.
deadline = time.monotonic() + 180
while set(confirmed) - set(followed) and time.monotonic() < deadline:
    time.sleep(1)
read.set()
reader.join()
kept = read_all()
print(
    json.dumps(
        {
            "confirmed": len(confirmed),
            "failed": number - len(confirmed),
            "lost": len(set(confirmed) - set(kept)),
            "doubled": len(kept) - len(set(kept)),
            "unread": len(set(confirmed) - set(followed)),
        }
    )
)
