# Prints the listeners of a broker with their authentication, and writes the settings of its own tools.
set -eu
own=$(printenv STARLING_ADVERTISED || echo "$HOST")
listeners=PLAINTEXT://$HOST:$PORT_BROKER,CONTROLLER://$HOST:$PORT_CONTROLLER
advertised=PLAINTEXT://$own:$PORT_BROKER,CONTROLLER://$own:$PORT_CONTROLLER
: > client.properties

# Escapes the first line of a file for JAAS, and then for a properties file.
quoted() { sed 's/[\\"]/\\&/g; s/\\/\\\\/g; s/.*/"&"/; q' "$1"; }

# A new installation on these volumes must not open them by default.
if [ -e "$VOLUME_DATA/auth" ] && [ ! -e password ]; then
  echo "this volume needs an installation with auth=true" >&2
  exit 1
fi
if [ -e password ]; then
  touch "$VOLUME_DATA/auth"
  login="org.apache.kafka.common.security.plain.PlainLoginModule required username=\"internal\" password=$(quoted internal)"
  users="user_internal=$(quoted internal) user_kafka=$(quoted password)"
  printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN "sasl.jaas.config=$login;" > client.properties
  echo listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,TLS:SASL_SSL
  echo sasl.enabled.mechanisms=PLAIN
  echo sasl.mechanism.inter.broker.protocol=PLAIN
  echo sasl.mechanism.controller.protocol=PLAIN
  for listener in plaintext controller tls; do
    printf '%s\n' "listener.name.$listener.plain.sasl.jaas.config=$login $users;"
  done
fi
if [ -e tls.pem ]; then
  listeners=$listeners,TLS://$HOST:$PORT_TLS
  advertised=$advertised,TLS://$STARLING_NODE.$(cat tls-domain):$PORT_TLS
  echo listener.name.tls.ssl.keystore.type=PEM
  echo listener.name.tls.ssl.keystore.location=tls.pem
fi
echo "listeners=$listeners"
echo "advertised.listeners=$advertised"
