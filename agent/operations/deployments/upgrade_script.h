// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

/// The shell scripts of the pod that upgrades PostgreSQL. Its containers share only /scratch:
///
///     old   copy /source --- serve the copy ------------------------------ stop, delete it
///     new                    initdb --- pg_dumpall | psql --- compare --- move into place
///
/// Both servers listen only on sockets in /scratch. The new version's pg_dumpall reads the old
/// server, because only that one knows what has changed between them. The arguments are the data's
/// path in the volume, and the settings of the service's command line.
namespace qd::deployments {

inline constexpr const char *kUpgradePrelude = R"sh(
set -eu
role=$0 place=/scratch/volume${1:+/$1}
shift
run=/scratch/run
unset PGHOSTADDR PGSERVICE PGDATABASE
export PGPORT=5432
problem='it has failed'
trap '[ $? = 0 ] || echo "Error: $problem"' EXIT

fail() { problem=$1; exit 1; }
await() { until [ -e "$run/$1" ]; do sleep 1; done; }
fingerprint() { find /source -exec stat -c '%n %s %y' {} + | sort | md5sum; }
if [ "$(id -u)" = 0 ]; then
    problem="the $role image has neither gosu nor su-exec"
    switch="$(command -v gosu || command -v su-exec) postgres"
    own() { chown -R postgres "$@"; }
else
    switch=
    own() { :; }
fi

# Nothing reaches this server, and it reaches nothing: no archive, subscription or scheduled job.
start() {
    $switch postgres -D "/scratch/$role" --hba_file="$run/hba" "$@" --listen_addresses= \
        --port=5432 --unix_socket_directories="$run/$role" --unix_socket_permissions=0777 \
        --unix_socket_group= --ssl=off --archive_mode=off --synchronous_standby_names= \
        --max_worker_processes=0 --autovacuum=off --fsync=off --logging_collector=off \
        --log_destination=stderr >"$run/$role.log" 2>&1 &
    until pg_isready -q -h "$run/$role" -U postgres; do
        kill -0 $! 2>/dev/null || { tail -n 8 "$run/$role.log"; exit 1; }
        sleep 1
    done
}
stop() { $switch pg_ctl -D "/scratch/$role" -s -m fast -w -t 86400 stop; }
)sh";

inline constexpr const char *kOldServerScript = R"sh(
problem='the volume cannot be copied'
mkdir -m 777 $run $run/old $run/new
echo 'local all all trust' >$run/hba
fingerprint >$run/fingerprint
cp -a /source /scratch/volume
[ ! -L "$place" ] || fail 'its directory is a symbolic link'
stat -c %u:%g "$place" >$run/owner
mv "$place" /scratch/old
mkdir -m 755 "$place"
chown "$(cat $run/owner)" "$place"

cd /scratch/old
for file in standby.signal recovery.signal recovery.conf; do
    [ ! -e $file ] || fail 'it is a standby; upgrade its primary'
done
[ -z "$(find . -maxdepth 2 -type l)" ] || fail 'it has a tablespace or WAL in another directory'
mkdir $run/files
# The configuration is carried over, and so is whatever else a user keeps here.
for file in * .[!.]*; do
    case $file in
    base | global | PG_VERSION | postmaster.* | backup_label* | tablespace_map*) continue ;;
    pg_*) [ ! -d "$file" ] || continue ;;
    esac
    [ ! -e "$file" ] || cp -a "./$file" $run/files
done
touch $run/files/postgresql.conf
# These name files that the pod lacks.
grep -Ev '^[[:space:]]*(include|(ident|external_pid)_file|data_directory)' \
    $run/files/postgresql.conf >postgresql.conf || true
rm -f postmaster.pid
chmod 700 .
own .

problem='the old version does not start on a copy of its data'
echo "COPY (SELECT rolname FROM pg_authid WHERE oid = 10) TO '$run/old/superuser'" |
    $switch postgres --single -D . "$@" --archive_mode=off --exit_on_error=on template1 >/dev/null
start "$@"
touch $run/serving
await compared
stop
cd /
rm -rf /scratch/old
touch $run/stopped
)sh";

inline constexpr const char *kNewServerScript = R"sh(
await serving
cd /scratch
PGUSER=$(cat $run/old/superuser)
export PGUSER PGOPTIONS='-c statement_timeout=0 -c client_min_messages=error -c search_path='
PGOPTIONS="$PGOPTIONS -c default_transaction_read_only=off"
sql() { psql -h "$run/$1" -XqAt -v ON_ERROR_STOP=1 -v VERBOSITY=terse -f -; }
ask() { printf '%s\n' "$2" | PGDATABASE=template1 sql "$1"; }
in_each_database() {
    while IFS= read -r name; do
        printf '%s\n' "$2" | PGDATABASE=$name sql "$1"
    done <$run/databases
}
refuse_any() { [ -z "$2" ] || fail "$1: $(echo $2)"; }

problem='the old data cannot be read'
ask old "SELECT datname FROM pg_database WHERE datname <> 'template0' ORDER BY 1" >$run/databases
found=$(ask old "SELECT datname FROM pg_database WHERE datname <> 'template0' AND NOT datallowconn")
refuse_any 'these databases allow no connections' "$found"
found=$(ask old 'SELECT gid FROM pg_prepared_xacts')
refuse_any 'these prepared transactions would be lost' "$found"
found=$(ask old 'SELECT subname FROM pg_subscription')
refuse_any 'these subscriptions would lose their position' "$found"
slots=$(ask old 'SELECT slot_name FROM pg_replication_slots')
in_each_database old 'SELECT extname FROM pg_extension' >$run/extensions
! grep -qx timescaledb $run/extensions || fail 'TimescaleDB needs its own procedure'

problem='the new version cannot create its data'
template() { ask old "SELECT $1 FROM pg_database WHERE datname = 'template0'"; }
mkdir -m 700 new
own new
checksums=$(ask old "SELECT '--data-checksums' WHERE current_setting('data_checksums') = 'on'")
$switch initdb -D new --no-sync --auth=trust --username="$PGUSER" $checksums \
    --encoding="$(template 'pg_encoding_to_char(encoding)')" \
    --lc-collate="$(template datcollate)" --lc-ctype="$(template datctype)" >/dev/null
start
ask new 'SELECT name FROM pg_available_extensions' >$run/available
found=$(grep -Fvxf $run/available $run/extensions | sort -u)
refuse_any 'the new image lacks these extensions' "$found"
stop

# Each setting is kept if the new version accepts it.
problem='the configuration cannot be carried over'
accepts() { $switch postgres -D new -C port "$@" >/dev/null 2>&1; }
for option; do
    accepts "$option" || fail "the new version rejects ${option%%=*} of the service's command"
done
find $run/files -mindepth 1 -maxdepth 1 ! -name 'postgresql.*conf' \
    -exec sh -c 'mv -f "$@" new' sh {} +
own new
dropped=
for file in postgresql.conf postgresql.auto.conf; do
    [ -e $run/files/$file ] || continue
    grep -Ev '^[[:space:]]*(#|$)' $run/files/$file >$run/settings || true
    printf '\n# From the previous major version:\n' >>new/$file
    while IFS= read -r line; do
        cp new/$file $run/accepted
        printf '%s\n' "$line" >>new/$file
        case $line in *data_directory*) ;; *) accepts && continue ;; esac
        cat $run/accepted >new/$file
        dropped="$dropped $(printf '%s' "$line" | awk -F '[= \t]+' '{ print $1 ? $1 : $2 }')"
    done <$run/settings
done
problem='the new version does not start with the old configuration'
start "$@" --hba_file=/scratch/new/pg_hba.conf
stop
start "$@"

# initdb has created the superuser, which the dump would drop and create.
without_superuser() {
    quoted=\"$(printf '%s' "$PGUSER" | sed 's/"/""/g')\"
    while IFS= read -r line && [ "$line" != "CREATE ROLE $quoted;" ]; do
        [ "$line" = "DROP ROLE IF EXISTS $quoted;" ] || printf '%s\n' "$line"
    done
    cat
}
problem='the dump does not load into the new version'
{ pg_dumpall -h $run/old --clean --if-exists --quote-all-identifiers && touch $run/dumped; } |
    without_superuser | PGDATABASE=postgres sql new >/dev/null
[ -e $run/dumped ] || fail 'the old data cannot be dumped'

problem='the old and the new data cannot be compared'
inventory="
SELECT format('SELECT %L, %s FROM ONLY %s', current_database() || '.' || c.oid::regclass,
    CASE relkind WHEN 'S' THEN 'last_value, is_called' ELSE 'count(*)' END, c.oid::regclass)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'S') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
    AND NOT EXISTS (SELECT FROM pg_depend
        WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') \\gexec
SELECT current_database() || ': large objects', count(*) FROM pg_largeobject_metadata;"
for server in old new; do
    in_each_database $server "$inventory" >$run/$server.rows
    ask $server "SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'" >>$run/$server.rows
    LC_ALL=C sort -o $run/$server.rows $run/$server.rows
done
if [ "$(md5sum <$run/old.rows)" != "$(md5sum <$run/new.rows)" ]; then
    fail "the rows or sequences differ: $(sort $run/*.rows | uniq -u | head -n 6 | tr '\n' ' ')"
fi
touch $run/compared
in_each_database new ANALYZE
stop

await stopped
problem='the new data cannot be moved to its directory'
chown -R "$(cat $run/owner)" new
mkdir -p "$place"
rmdir "$place"
mv new "$place"
[ "$(fingerprint)" = "$(cat $run/fingerprint)" ] || fail 'the volume has changed meanwhile'
echo "Note: The rows of each table, the sequences and the roles match"
[ -z "$dropped" ] || echo "Note: These settings were not carried over:$dropped"
[ -z "$slots" ] || echo "Note: These replication slots were not carried over:" $slots
)sh";

} // namespace qd::deployments
