"""access.py SERVICE HOST:PORT checks who may connect. With SERVICE CERTIFICATE ADDRESS… it uses TLS at these nodes."""

import os
import socket
import ssl
import sys

service, target, *addresses = sys.argv[1:]
names = {f"n{i + 1}.data.test": address for i, address in enumerate(addresses)}
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda host, *rest, **more: resolve(names.get(host, host), *rest, **more)


def kafka(place, tls, user, password):
    from kafka import KafkaProducer

    protocol = ("SASL_" if user else "") + ("SSL" if tls else "PLAINTEXT")
    login = {"sasl_mechanism": "PLAIN", "sasl_plain_username": user, "sasl_plain_password": password} if user else {}
    producer = KafkaProducer(
        bootstrap_servers=place, security_protocol=protocol, ssl_context=tls, bootstrap_timeout_ms=5000, **login
    )
    producer.send("access", b"allowed").get(timeout=30)
    producer.close()


def cassandra(place, tls, user, password):
    from cassandra.auth import PlainTextAuthProvider
    from cassandra.cluster import Cluster
    from cassandra.policies import WhiteListRoundRobinPolicy

    host, port = place.split(":")
    with Cluster(
        [host],
        port=int(port),
        auth_provider=user and PlainTextAuthProvider(user, password),
        ssl_context=tls,
        ssl_options=tls and {"server_hostname": host},
        load_balancing_policy=WhiteListRoundRobinPolicy([host]),
    ) as cluster:
        cluster.connect().execute("SELECT * FROM trial.numbers LIMIT 1")


use, user, port = {"kafka": (kafka, "kafka", 9094), "cassandra": (cassandra, "admin", 9142)}[service]
place = f"n2.data.test:{port}" if addresses else target
tls = ssl.create_default_context(cafile=target) if addresses else None
right = (user, os.environ["PASSWORD"])
use(place, tls, *right)
refused = {"no credentials": (place, tls, None, None), "a default password": (place, tls, service, service)}
if tls:
    refused["no TLS"] = (place, None, *right)
for case, arguments in refused.items():
    try:
        use(*arguments)
    except Exception as error:
        print(f"     {case}: {error!r}"[:200])
    else:
        sys.exit(f"{case}: accepted")
