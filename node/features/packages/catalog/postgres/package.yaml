package: postgres
version: 18.6-15
description: PostgreSQL, with optional replicas and automatic failover
licence: PostgreSQL
options:
  memory: { type: integer, default: 512, min: 128, description: memory in MiB }
  disk: { type: integer, default: 10240, min: 256, description: MiB of the volume }
  replicas:
    {
      type: integer,
      default: 0,
      min: 0,
      max: 2,
      description: "standby servers for automatic failover. One or two need three nodes for a quorum",
      fixed: "for more replicas, uninstall it and install it with the new number, which keeps its data. For fewer, load its `dump` into a new installation",
    }
  connections:
    { type: integer, default: 100, min: 1, max: 10000, description: the value of max_connections }
  database:
    {
      type: text,
      default: "",
      pattern: "|(?!(postgres|patroni|public|none|template[01])$|pg_)[a-z][a-z0-9_]{0,62}",
      description: "creates this database and its owner of the same name, who is no superuser",
    }
  version: { type: text, default: "18.6", description: the version of the program }
versions: { file: versions.yaml }
values:
  # 1, or 3 that vote.
  instances: { sum: [1, { least: [2, { sum: [replicas, replicas] }] }] }
  replicated: { whether: replicas }
  alone: { not: replicas }
  handoff: { file: handoff.py }
  drain: { file: drain.sh }
  release: { file: release-lock.py }
# The second one is only for the instances among themselves. It stays when the user's password changes.
secrets: ["{package.name}-password", "{package.name}-replication", "{package.name}-app-password"]
jobs:
  - id: "{package.name}"
    fixedCount: the option replicas says how many servers it has
    count: "{package.instances}"
    constraints: [{ if: replicas, attribute: node.id, operator: unique }]
    # Without its agent a primary would keep the lock, and no client would find it. As a strict slot it ends soon.
    singleton: "{package.replicated}"
    # A replica copies all data before it is healthy.
    update: { healthyDeadline: 12h, progressDeadline: 12h }
    volumes:
      [
        {
          name: data,
          size: "{package.disk}",
          snapshot: [sh, backup.sh],
          replicated: "{package.replicated}",
        },
      ]
    services:
      - { if: alone, name: "{package.base}", port: postgres, listen: 5432 }
      # No replica takes over while the primary waits for a long query. drain.sh gives transactions their time.
      - { if: replicas, name: "{package.base}", port: postgres, listen: 5432, drainTimeout: 0s }
    tasks:
      - name: server
        artifacts:
          - {
              source: "conda:conda-forge/linux-64/libzlib-1.3.2-h25fd6f3_3.conda",
              sha256: eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736,
            }
          - {
              source: "conda:conda-forge/linux-64/zstd-1.5.7-hb78ec9c_7.conda",
              sha256: 47d682b9f6d6ec9eb1a6e6c3e75ea6273e899e78fb7fc59f81d39745009fbc60,
            }
          - {
              source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda",
              sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea,
            }
          - {
              source: "conda:conda-forge/linux-64/liblzma-5.8.3-hb03c661_1.conda",
              sha256: 9787df8c22a59c9a70d3e5a10db9ad663485e75e9ccc3f09bd092cb7b95e0dab,
            }
          - {
              source: "conda:conda-forge/linux-64/libiconv-1.18-h0cb94f2_3.conda",
              sha256: f943117edb9cd4d9c61cc972eee5a34291dc55ea7a6e9e38da104995841cbcb6,
            }
          - {
              source: "conda:conda-forge/linux-64/ncurses-6.6-hdb14827_1.conda",
              sha256: 5d46557214ed184381dafe835b7c94a474a1c3b307a08a250b1ea4779b44ffb3,
            }
          - {
              source: "conda:conda-forge/linux-64/libxcrypt-4.4.38-h280c20c_0.conda",
              sha256: f7e9292dd219a6435bbb1223da9586c3e70d66d169c5a92f08db3f2127df04e9,
            }
          - {
              source: "conda:conda-forge/linux-64/keyutils-1.6.3-h7cc23a3_1.conda",
              sha256: dd053c96dcb0dcfd59422aefea9d2fe937a190167f34fba7893ec1e10a7e8963,
            }
          - {
              source: "conda:conda-forge/linux-64/tzcode-2026e-hebe6cf0_0.conda",
              sha256: 7167bd77f9aa78d58c8cd13de97511c8131b51c6c81e184dc38f3f7a6d51eac4,
            }
          - {
              source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda",
              sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745,
            }
          - {
              source: "conda:conda-forge/linux-64/libntlm-1.8-hb9d3cd8_0.conda",
              sha256: 3b3f19ced060013c2dd99d9d46403be6d319d4601814c772a3472fe2955612b0,
            }
          - {
              source: "conda:conda-forge/linux-64/libedit-3.1.20260512-pl5321h373387f_0.conda",
              sha256: 45301f14f4eb66da57cfaf2d265f3eeee73f8b07e99614ee3afc5b26eea91126,
            }
          - {
              source: "conda:conda-forge/linux-64/readline-8.3-hd6e31c0_1.conda",
              sha256: 01b3fe073a66e321970d09e04b388708f8cbdca5cdfbfcb7c9eeb470ad10383d,
            }
          - {
              source: "conda:conda-forge/linux-64/icu-78.3-py310h44b86e0_2.conda",
              sha256: 9f07834f0c546ab14d885ce0366285f61f44e326c0edd1fc63b8294e113ae432,
            }
          - {
              source: "conda:conda-forge/linux-64/lz4-c-1.10.0-hee9eb32_2.conda",
              sha256: b8c0e930183e6b7f83cd35ace102f2b8c2f0faae41dc05255dc72f247dfc556a,
            }
          - {
              source: "conda:conda-forge/linux-64/liburing-2.14-hb700be7_0.conda",
              sha256: 3d17b7aa90610afc65356e9e6149aeac0b2df19deda73a51f0a09cf04fd89286,
            }
          - {
              source: "conda:conda-forge/linux-64/libxml2-16-2.15.4-hf3af7cc_1.conda",
              sha256: d1906463070c21f3215cd5de93164f31c44d5bac6ae9b5d8f5adf42b1e304039,
            }
          - {
              source: "conda:conda-forge/linux-64/libxml2-2.15.4-h7df9aa5_1.conda",
              sha256: 8c32be9e8720bc413d2b4267517459d7d71fad4a5f398a2aa8319b6d7b8a00e6,
            }
          - {
              source: "conda:conda-forge/linux-64/libxslt-1.1.45-h8e12856_1.conda",
              sha256: 3beb51b5ce8d2e0690b8517d3d955972d502cfbe2899279cbb9cbb6ff134d360,
            }
          - {
              source: "conda:conda-forge/noarch/tzdata-2026c-h151e31d_0.conda",
              sha256: b928c30ddcb0e3f544c6eade8352737e6e610e263276b90232db6a578ef899d8,
            }
          - {
              source: "conda:conda-forge/noarch/ca-certificates-2026.10.18-hbd8a1cb_0.conda",
              sha256: d65aa0c8990f34e1e86e6b505c8a149fea6cfbfcccef087a77c0bcb0b4fbe159,
            }
          - {
              source: "conda:conda-forge/linux-64/openssl-3.6.5-h781a0a9_0.conda",
              sha256: 9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c,
            }
          - {
              source: "conda:conda-forge/linux-64/krb5-1.22.2-hbc21106_2.conda",
              sha256: 2a5c38c85e63df84c4e69ee71439841ce570d259ae3060627bb9a49a938d66f4,
            }
          - {
              source: "conda:conda-forge/linux-64/cyrus-sasl-2.1.28-hac629b4_1.conda",
              sha256: 7684da83306bb69686c0506fb09aa7074e1a55ade50c3a879e4e5df6eebb1009,
            }
          - {
              source: "conda:conda-forge/linux-64/openldap-2.6.13-hbde042b_0.conda",
              sha256: 21c4f6c7f41dc9bec2ea2f9c80440d9a4d45a6f2ac13243e658f10dcf1044146,
            }
          - "{package.artifacts}"
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/yaml-0.2.5-hebe6cf0_3.conda",
              sha256: d164dfa75ecd538f6fd68765defcc06aa875bc697b9b215362d79a2a73125dd0,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/libmpdec-4.0.0-hb03c661_2.conda",
              sha256: 46820b4a835e175940ae20bec00fdddaff804cda27a1408ab1b95e77a2196437,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/libffi-3.7.0-h81df57d_1.conda",
              sha256: c8c7583ef063bc3c430f1d48298e5ad24f796a35c22ed5b14183325825a61106,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/bzip2-1.0.8-hda65f42_10.conda",
              sha256: 1a0d382c515ebf55f8ee1f38c8b81bc95af5c2acc42ad53b66bc5df932032f96,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/libuuid-2.42.4-hcfc3c73_0.conda",
              sha256: f34b8d1de9a2bf62476d8608057d9b8a918d97444236dc53a47128f2fae79041,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/libpython-3.13.16-hd51c5da_102_cp313.conda",
              sha256: 87aa891c1e06aee56aabadf3ac0a1fd07432aa7f3834c24f3baccffcebe9f8bb,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/libexpat-2.8.5-hd2095e1_0.conda",
              sha256: 6de73033a7c5f712c9c5a54124e4581e025691029835e5bceaf10a333a7e7bc0,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/python-3.13.16-hf47f18c_102_cp313.conda",
              sha256: 38d9b47548304992a6bcdc9bc5472730a77178047ecee142381acf626984c5d2,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/pycparser-3.11-pyh5ded981_0.conda",
              sha256: 99af7c6061d7aa73cfcef615500ddf3e9f4a58c844646b7d7ce58147fb5758d7,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/six-1.17.0-pyhe01879c_1.conda",
              sha256: 458227f759d5e3fcec5d9b7acce54e10c9e1f4f4b7ec978f3bfd54ce4ee9853d,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/click-8.5.0-pyh5ded981_0.conda",
              sha256: 9afb0c2c089330321a219c7ee5a25313bd574d4024be606cbb33e7a5735df662,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/python-dateutil-2.9.0.post0-pyhe01879c_2.conda",
              sha256: d6a17ece93bbd5139e02d2bd7dbfa80bee1a4261dced63f65f679121686bf664,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/pyyaml-6.0.3-py313h3dea7bd_1.conda",
              sha256: ef7df29b38ef04ec67a8888a4aa039973eaa377e8c4b59a7be0a1c50cd7e4ac6,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/psycopg2-2.9.11-py313hdc942f6_0.conda",
              sha256: b07fe792134520a17c53eff5bfad3dba238f8a3c6674b6b8fbb00549aa80a141,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/psutil-7.2.2-py313hd42f317_3.conda",
              sha256: a7cffeba6c7957cc47f1f28576f39bd04aceb42ab962d5d8c91c3f60fedd304f,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/cffi-2.1.1-py313ha52865f_3.conda",
              sha256: e1968f1efd8491e32a84416a4994cea98bbf51aebd8c7c04c783e121088fec63,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/wcwidth-0.9.1-py311h34ddc6a_1.conda",
              sha256: cb2cadfad4c71aa499f0aaa7e109fa02231742e2c9c3ceff147c8250259a264c,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/linux-64/cryptography-50.0.2-py311hc91d8b8_0.conda",
              sha256: d1956b37648b45d54e884d765223974fe6e26d4e7ea248cd08c625ba8cd823ab,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/urllib3-2.8.0-pyhd8ed1ab_0.conda",
              sha256: c5511c190ab55168ca412f3c54592fbf677ae6250784cb72b227a7cf3f538f7d,
            }
          - {
              if: replicas,
              source: "conda:conda-forge/noarch/prettytable-3.18.0-pyhd8ed1ab_0.conda",
              sha256: de4bea093492d7dbb13997aa804ced847588bff59c88db1b3581b75e0e81f2c3,
            }
          - {
              if: replicas,
              source: "pypi:ydiff==1.5",
              sha256: ec3bee0f358c858a57473ad2605336171a537ba2fc0c3a51b28211700951f77d,
              destination: site-packages/,
            }
          - {
              if: replicas,
              source: "pypi:patroni==4.1.5",
              sha256: 7aad8c1539e6c51c269a8005169dd54ddc7668437b7900fa6099d7894e224c84,
              destination: site-packages/,
            }
          - {
              if: replicas,
              source: "pypi:pysyncobj==0.3.17",
              sha256: 8aaef68141714d556173778a51bcc4e221b6fd4c971dc1240f3ab4c0d2dfe765,
            }
        files:
          - path: commands/client
            onChange: nothing
            text: |
              # Whichever instance takes writes now. `package run` may have chosen another one.
              peers={starling.peers.postgres}
              export PGHOST=$(echo "$peers" | sed 's/:[0-9]*//g') PGPORT=$(echo "$peers" | sed 's/[^,]*://g')
              export PGUSER=postgres PGPASSWORD=$PASSWORD PGTARGETSESSIONATTRS=read-write PGCONNECT_TIMEOUT=5
              exec "$@"
          - path: commands/psql
            text: exec sh commands/client bin/psql "$@"
          - path: commands/dump
            text: exec sh commands/client bin/pg_dumpall "$@"
          - path: commands/status
            text: exec sh commands/client bin/psql -c 'select version()'
          - path: start.sh
            text: |
              set -eu
              rm -f database-ready
              # The program was built with the path of its time zones, which are here now. This copy of it is the task's own.
              at=$(grep -abo '/home/conda/[^[:cntrl:]]*/share/zoneinfo' bin/postgres | head -n 1)
              if [ "$at" ]; then
                cat bin/postgres > bin/postgres.new && chmod 755 bin/postgres.new
                printf '%s\0' "$PWD/share/zoneinfo" |
                  dd of=bin/postgres.new bs=1 seek="${at%%:*}" conv=notrunc status=none
                mv -f bin/postgres.new bin/postgres
              fi
              if [ {package.replicas} -gt 0 ]; then exec sh patroni.sh; fi
              if [ -e "$VOLUME_DATA/raft" ]; then
                echo 'another instance may have newer data: uninstall it, and install it with --set replicas=1' >&2
                exit 1
              fi
              # The data directory gets its name once it is complete, so an interrupted start leaves nothing half made.
              data=$VOLUME_DATA/data
              if [ ! -d "$data" ]; then
                rm -rf "$data.new" && umask 077 && printf %s "$PASSWORD" > password
                bin/initdb -D "$data.new" -U postgres --pwfile=password --auth=scram-sha-256 --encoding=UTF8 --locale=C
                rm password
                echo 'host all all all scram-sha-256' >> "$data.new/pg_hba.conf"
                sync && mv "$data.new" "$data"
              fi
              # backup.sh connects like a replica.
              rule='host replication all all scram-sha-256'
              grep -qx "$rule" "$data/pg_hba.conf" || echo "$rule" >> "$data/pg_hba.conf"
              # The volume may be older than the secret. In this mode only the script itself reaches the database, so it
              # needs no password, and no log gets to see the new one.
              printf '%s\n' "$PASSWORD" | sed "s/'/''/g; 1s/^/alter role postgres password '/; 1s/\$/'/; 1q" |
                bin/postgres --single -D "$data" -c log_statement=none -c log_min_error_statement=panic postgres > /dev/null
              exec bin/postgres -D "$data" -h "$HOST" -p "$PORT_POSTGRES" -k '' -N {package.connections}
          # With replicas, Patroni decides which instance takes writes. It keeps its state in a log that the instances
          # replicate by Raft, so three of them vote. With one replica the third instance has no data and only votes.
          #
          # No acknowledged write is lost: the primary acknowledges one when a replica has it, and only such a replica takes
          # over. While there is none, the primary goes on alone, after a majority has noted that no replica may take over.
          # A primary that is cut off from the others stops within `ttl`. Until then it acknowledges nothing, because
          # the replica that it waits for follows another one. When it is back, it is rewound or copied anew.
          - if: replicas
            path: patroni/cluster.yaml
            text: |
              postgresql:
                use_pg_rewind: true
                # Patroni reaches its own server by a socket that only the user of the task can open.
                use_unix_socket: true
                # Otherwise a new replica waits for a checkpoint that is spread over minutes.
                basebackup: { checkpoint: fast }
                remove_data_directory_on_rewind_failure: true
                remove_data_directory_on_diverged_timelines: true
                pg_hba: [local all all trust, host all all all scram-sha-256, host replication all all scram-sha-256]
                callbacks: { on_start: sh patroni/roles.sh, on_role_change: sh patroni/roles.sh }
          # The passwords follow the secrets whenever an instance begins to take writes. This waits for no replica, as none
          # may be able to log in before.
          - if: replicas
            path: patroni/roles.sh
            text: |
              [ "$2" = primary ] || exit 0
              until bin/psql -X -q -v ON_ERROR_STOP=1 -h "$VOLUME_DATA/socket" -p "$PORT_POSTGRES" -U postgres -f patroni/roles.sql; do
                sleep 1
              done
          - if: replicas
            path: patroni/roles.sql
            text: |
              set synchronous_commit = local;
              set log_min_error_statement = panic;
              set log_statement = none;
              \getenv password PASSWORD
              \getenv replication REPLICATION
              select 'create role patroni' where not exists (select from pg_roles where rolname = 'patroni') \gexec
              alter role patroni superuser login replication password :'replication';
              alter role postgres password :'password';
          # Only slot 0 may begin a new database, as it may have one from before there were replicas.
          - if: replicas
            path: patroni/new.yaml
            text: |
              bootstrap:
                initdb: [encoding: UTF8, locale: C, data-checksums]
                dcs:
                  ttl: 20
                  loop_wait: 3
                  retry_timeout: 5
                  synchronous_mode: true
                  postgresql: { use_pg_rewind: true, parameters: { max_connections: {package.connections} } }
          - { if: replicas, path: voters, text: "{starling.peers.raft}", onChange: nothing }
          - { if: replicas, path: apis, text: "{starling.peers.patroni}", onChange: nothing }
          - { if: replicas, path: handoff.py, text: "{package.handoff}" }
          - { if: replicas, path: release-lock.py, text: "{package.release}" }
          - if: replicas
            path: primary
            template: true
            onChange: nothing
            text: '{{ range service "{package.base}" }}{{ .ID }}{{ end }}'
          - if: replicas
            path: failover.sh
            text: |
              if [ -s primary ] || [ ! -e "$VOLUME_DATA/data/standby.signal" ]; then exit 0; fi
              exec sh patroni.sh bin/python3 release-lock.py
          - { path: drain.sh, text: "{package.drain}" }
          # Raft knows each voter by a name, which has to stay when its instance moves. This says where that is now. While an
          # instance is missing, the last complete list counts.
          - if: replicas
            path: site-packages/sitecustomize.py
            text: |
              import os
              from patroni.dcs.raft import Raft, RaftError
              from pysyncobj.dns_resolver import DnsCachingResolver
              from pysyncobj.node import TCPNode

              known = os.environ["VOLUME_DATA"] + "/voters"

              def read(path):
                  with open(path) as file:
                      return file.read().strip().split(",")

              def place(name):
                  if not name.startswith("slot-"):
                      return None
                  voters = read("voters")
                  if len(voters) == {package.instances}:
                      draft = f"{known}.{os.getpid()}"
                      with open(draft, "w") as file:
                          file.write(",".join(voters))
                      os.replace(draft, known)
                  return read(known)[int(name[5:])].rsplit(":", 1)

              resolve, port = DnsCachingResolver.resolve, TCPNode.port.fget
              DnsCachingResolver.resolve = lambda self, name: resolve(self, (place(name) or [name])[0])
              TCPNode.port = property(lambda self: int((place(self.host) or [0, port(self)])[1]))

              # Patroni reads this instance's copy of the log. After a start that is as old as the stop, and may still name
              # this instance as the leader. So each read waits for an entry of its own, which changes nothing: with it,
              # all that a majority knew before has come, too.
              load = Raft._load_cluster

              def load_newest(self, path, loader):
                  if self._sync_obj.retry(self._sync_obj._expire, "", None) is False:
                      raise RaftError("the voters did not take the entry")
                  return load(self, path, loader)

              # A leader whose lock has expired must not take it again before it has looked who may lead now.
              def renew(self, leader):
                  return self._sync_obj.set(self.leader_path, self._name, ttl=self._ttl, handle_raft_error=False,
                                            prevValue=self._name) is not False

              Raft._load_cluster, Raft._update_leader = load_newest, renew
          - if: replicas
            path: patroni.sh
            text: |
              set -eu
              others=$(echo 'slot-0:1,slot-1:1,slot-2:1' | sed "s/slot-$STARLING_SLOT:1,*//; s/,$//")
              [ "$STARLING_SLOT" = 0 ] || rm -f patroni/new.yaml
              mkdir -p "$VOLUME_DATA/socket" && chmod 700 "$VOLUME_DATA/socket"
              export PYTHONPATH=$PWD/site-packages:$PWD/pysyncobj-0.3.17
              own=$(printenv STARLING_ADVERTISED || echo "$HOST")
              export PATRONI_SCOPE=postgres PATRONI_NAME=slot-$STARLING_SLOT
              export PATRONI_RAFT_SELF_ADDR=slot-$STARLING_SLOT:1 PATRONI_RAFT_PARTNER_ADDRS=$others
              export PATRONI_RAFT_BIND_ADDR=$HOST:$PORT_RAFT
              export PATRONI_RAFT_DATA_DIR=$VOLUME_DATA/raft PATRONI_RAFT_PASSWORD=$REPLICATION
              export PATRONI_RESTAPI_LISTEN=$HOST:$PORT_PATRONI PATRONI_RESTAPI_CONNECT_ADDRESS=$own:$PORT_PATRONI
              export PATRONI_RESTAPI_USERNAME=patroni PATRONI_RESTAPI_PASSWORD=$REPLICATION
              export PATRONI_POSTGRESQL_LISTEN=$HOST:$PORT_POSTGRES PATRONI_POSTGRESQL_CONNECT_ADDRESS=$own:$PORT_POSTGRES
              export PATRONI_POSTGRESQL_DATA_DIR=$VOLUME_DATA/data PATRONI_POSTGRESQL_BIN_DIR=$PWD/bin
              export PATRONI_POSTGRESQL_PGPASS=$PWD/pgpass
              export PATRONI_SUPERUSER_USERNAME=postgres PATRONI_SUPERUSER_PASSWORD=$PASSWORD
              export PATRONI_REPLICATION_USERNAME=patroni PATRONI_REPLICATION_PASSWORD=$REPLICATION
              export PATRONI_REWIND_USERNAME=patroni PATRONI_REWIND_PASSWORD=$REPLICATION
              [ "$#" = 0 ] || exec "$@"
              echo "postgresql: { parameters: { unix_socket_directories: '$VOLUME_DATA/socket' } }" > patroni/socket.yaml
              [ "$STARLING_SLOT" -le {package.replicas} ] || exec bin/python3 -c 'from patroni.raft_controller import main; main()' patroni
              # A replica sends this to the primary, whose commits would otherwise wait longer for a dead one.
              export PGOPTIONS='-c wal_sender_timeout=10s'
              exec bin/python3 -m patroni patroni
          - if: replicas
            path: commands/cluster
            text: exec sh patroni.sh bin/python3 -c 'from patroni.ctl import ctl; ctl()' -c patroni/cluster.yaml "${@:-list}"
          # A backup has `.starling-backup` in place of the volume. Only the primary saves its data. A restore gives that to slot 0,
          # and the others clone it, since a copy from another moment would lack the WAL to follow it.
          - path: backup.sh
            text: |
              set -eu
              export PGHOST=$HOST PGPORT=$PORT_POSTGRES PGUSER=postgres PGPASSWORD=$PASSWORD PGCONNECT_TIMEOUT=10
              if [ "$STARLING_SLOT" -gt {package.replicas} ]; then echo 'this instance only votes'; exit 1; fi
              rm -rf "$VOLUME_DATA/.starling-backup" && mkdir -m 700 "$VOLUME_DATA/.starling-backup"
              PGTARGETSESSIONATTRS=primary exec bin/pg_basebackup -w -c fast --no-sync -D "$VOLUME_DATA/.starling-backup/data"
          # After each start, the primary is ready only when it has the application's database and password.
          - path: healthy.sh
            text: |
              set -e
              [ "$STARLING_SLOT" -le {package.replicas} ] || exit 0
              export PGHOST=$HOST PGPORT=$PORT_POSTGRES PGUSER=postgres PGPASSWORD=$PASSWORD
              bin/pg_isready
              if [ ! -e database.sql ] || [ -e database-ready ]; then exit 0; fi
              # A replica does not know a new password until the primary has restarted.
              [ {package.replicas} = 0 ] || PGHOST=$VOLUME_DATA/socket
              exec bin/psql -X -q -w -v ON_ERROR_STOP=1 -f database.sql
          - if: database
            path: database.sql
            text: |
              select not pg_is_in_recovery() as is_primary \gset
              \if :is_primary
              set synchronous_commit = local;
              set log_min_error_statement = panic;
              set log_statement = none;
              \set name {package.database}
              \getenv password APP_PASSWORD
              select format('create role %I', :'name') where not exists (select from pg_roles where rolname = :'name') \gexec
              alter role :"name" login password :'password';
              select format('create database %1$I owner %1$I', :'name') where not exists (select from pg_database where datname = :'name') \gexec
              \! touch database-ready
              \endif
        process: { user: unprivileged, command: [sh, start.sh] }
        env:
          REPLICAS: "{package.replicas}"
          PASSWORD: { secret: "{package.name}-password" }
          REPLICATION: { secret: "{package.name}-replication" }
          APP_PASSWORD: { secret: "{package.name}-app-password" }
        ports:
          - { name: postgres }
          # The voters look for each other where they were, also when all of them have been stopped.
          - { if: replicas, name: raft, stable: true }
          - { if: replicas, name: patroni }
        resources: { cpu: 500, memory: "{package.memory}" }
        checks:
          - { type: command, command: [sh, healthy.sh], for: readiness, interval: 2s }
          # The status says only that it has the leader lock. It is read-only until its role has changed.
          - {
              if: replicas,
              type: http,
              port: patroni,
              path: /primary,
              body: '"role": "primary"',
              for: service,
              interval: 1s,
              failures: 1,
            }
          - if: replicas
            type: command
            command: [bin/python3, handoff.py, health]
            for: alert
            delay: 1m
            interval: 1m
            timeout: 1m
            failures: 2
          - if: replicas
            type: command
            command: [sh, failover.sh]
            for: alert
            interval: 2s
            timeout: 1m
        handoff: [{ if: replicas, then: bin/python3 }, { if: replicas, then: handoff.py }]
        beforeStop: [sh, drain.sh]
        # SIGINT lets clients finish their statements no longer, and writes all to the disk.
        stopSignal: SIGINT
        stopGrace: 60s
ready: |
  PostgreSQL is ready. Tasks reach it at {package.base}:5432 as the user postgres, and `starling services` lists its
  addresses. The password is the secret {package.name}-password, which `starling exec {package.name} -- printenv PASSWORD` shows.
  With the option database, applications use the user of that name and the secret {package.name}-app-password.
