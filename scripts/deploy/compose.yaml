# Runs the agent in a container. Its tasks are containers beside it, on the same engine. docs/operations/install.md explains it.
name: starling
services:
  agent:
    image: starling:${STARLING_VERSION:?set STARLING_VERSION to the version of the image that you have loaded}
    pull_policy: never
    restart: unless-stopped
    # The agent ends its tasks when it stops, and gives each the time that its job asks for.
    stop_grace_period: 5m
    # The agent gives out the ports of the machine, serves addresses in its network, and watches its processes.
    network_mode: host
    pid: host
    cap_add: [NET_ADMIN, SYS_ADMIN, SYS_PTRACE]
    security_opt: ["apparmor=unconfined", "label=disable"]
    environment:
      # Commands in the container find the agent's token there, too.
      - STARLING_DATA=${STARLING_DATA:-/var/lib/starling}
      - STARLING_LISTEN
      - STARLING_ADVERTISE
      - STARLING_JOIN
      - STARLING_JOIN_TOKEN
      - STARLING_LABELS
    volumes:
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
      # The engine mounts volumes and files with secrets from these two, so they need the same paths on both sides.
      - ${STARLING_DATA:-/var/lib/starling}:${STARLING_DATA:-/var/lib/starling}:rshared
      - /dev/shm:/dev/shm
