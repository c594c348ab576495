# Runs before a stop. The server takes no new connections, and open transactions get 5 s to finish.
[ -e "$VOLUME_DATA/data/postmaster.pid" ] || exit 0
export PGHOST=$HOST PGPORT=$PORT_POSTGRES PGUSER=postgres PGPASSWORD=$PASSWORD PGCONNECT_TIMEOUT=2
[ ! -e patroni.sh ] || PGHOST=$VOLUME_DATA/socket
exec bin/psql -X -q -w -v ON_ERROR_STOP=1 << 'END'
select not pg_is_in_recovery() as is_primary \gset
\if :is_primary
set statement_timeout = '5s';
\! bin/pg_ctl stop --mode smart --no-wait -D "$VOLUME_DATA/data"
do $$ begin
  loop
    perform pg_sleep(0.005), pg_stat_clear_snapshot();
    -- A pool tests a connection right before it uses it, so one that has only just become idle stays.
    perform case when state = 'idle' and state_change < clock_timestamp() - interval '5 ms' then pg_terminate_backend(pid) end
      from pg_stat_activity
      where backend_type = 'client backend' and client_addr is not null and pid <> pg_backend_pid();
    exit when not found;
  end loop;
end $$;
\endif
END
