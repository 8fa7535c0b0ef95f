// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/database_shell.h"

#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/application/databases.h"

namespace qd::applications {
namespace {

constexpr qsizetype kMaxToolOutputBytes = 4 << 10;

/// Its arguments are a verb, and for "load" the size of the input and whether that names its own
/// databases. The passwords are the container's, and so never leave it. Its name is
/// deploy::kLoadDirectory, which exists only in the pod of a load.
constexpr const char *kDumpScript = R"sh(
set -e
case $1 in alive | confirmed | abandoned) exec touch "$0/$1" ;; esac
value() { # of the first of these variables that is set, itself or as a file
    for name; do
        eval "text=\${$name:-} file=\${${name}_FILE:-}"
        [ -z "$file" ] || text=$(cat "$file")
        [ -z "$text" ] || { printf %s "$text"; return; }
    done
}
if command -v pg_dumpall >/dev/null; then
    PGUSER=$(value POSTGRES_USER) PGPASSWORD=$(value POSTGRES_PASSWORD) own=$(value POSTGRES_DB)
    export PGUSER="${PGUSER:-postgres}" PGPASSWORD PGDATABASE=postgres
    unset PGHOSTADDR
    case ${PGHOST:-} in /* | localhost | 127.*) ;; *) unset PGHOST ;; esac
    sql() { psql -XqAtw -v ON_ERROR_STOP=1 -v VERBOSITY=terse "$@"; }
    case $1 in
    probe) sql -c "SELECT 'PostgreSQL'" ;;
    clients) sql -c "SELECT DISTINCT client_addr FROM pg_stat_activity
        WHERE datname IS NOT NULL AND client_addr IS NOT NULL AND pid <> pg_backend_pid()" ;;
    dump) exec pg_dumpall -w --clean --if-exists ;;
    load)
        # A dump makes a database read-only before it creates the tables.
        export PGOPTIONS='-c client_min_messages=error -c default_transaction_read_only=off'
        if [ "$3" != all ]; then # nothing is written after a ROLLBACK or \connect of the file
            PGDATABASE=${own:-$PGUSER} PGOPTIONS="$PGOPTIONS -c default_transaction_read_only=on"
        fi
        head -c "$2" | sql -f - ;;
    esac
    exit
fi
client=$(command -v mariadb || command -v mysql) ||
    { echo 'it has no tools of PostgreSQL, MariaDB or MySQL' >&2; exit 1; }
user=root MYSQL_PWD=$(value MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)
if [ -n "$(value MARIADB_RANDOM_ROOT_PASSWORD MYSQL_RANDOM_ROOT_PASSWORD)" ]; then
    user=$(value MARIADB_USER MYSQL_USER) MYSQL_PWD=$(value MARIADB_PASSWORD MYSQL_PASSWORD)
fi
export MYSQL_PWD
unset MYSQL_HOST MARIADB_HOST
sql() { "$client" -u "$user" --batch --raw --skip-column-names --max-allowed-packet=1G "$@"; }
names=$(sql -e "SELECT schema_name FROM information_schema.schemata
    WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
case $1 in
dump)
    set -f
    IFS='
'
    exec "$(command -v mariadb-dump || command -v mysqldump)" -u "$user" --single-transaction \
        --loose-set-gtid-purged=OFF --max-allowed-packet=1G \
        --routines --events --hex-blob --no-tablespaces --add-drop-database --databases -- $names ;;
load)
    # A row is twice as long in a dump. Only root may raise this, and small rows do not need it.
    [ "$user" != root ] || sql -e 'SET GLOBAL max_allowed_packet = 1073741824'
    own=$(value MARIADB_DATABASE MYSQL_DATABASE)
    head -c "$2" | sql ${own:+"--database=$own"} ;;
esac
)sh";

} // namespace

Task<> DatabaseShell::run(files::RemoteCommand command) const
{
    command.arguments =
        QStringList{"sh", "-c", kDumpScript, deploy::kLoadDirectory} + command.arguments;
    QD_CO_TRY_ASSIGN(ended, co_await runner(command));
    const QString errors = QString::fromUtf8(ended->errors).trimmed();
    if (ended->exitCode != 0)
        co_return fail(
            kToolFailed, service() + ": " + (errors.isEmpty() ? "it has ended" : errors));
    co_return {};
}

Task<QStringList> DatabaseShell::lines(QString verb) const
{
    QByteArray text;
    files::RemoteCommand command{QStringList(verb)};
    command.output = [&text](const QByteArray &bytes) {
        text = (text + bytes).left(kMaxToolOutputBytes);
        return Result<void>();
    };
    QD_CO_TRY(co_await run(command));
    co_return QString::fromUtf8(text).split(u'\n', Qt::SkipEmptyParts);
}

Task<DatabaseShell> openDatabase(const Target *target)
{
    auto services = target->services();
    QD_CO_TRY(services);
    if (target->selection.services.isEmpty())
        services->removeIf(std::not_fn(databases::looksLikeDatabase));
    QStringList names;
    std::ranges::transform(*services, std::back_inserter(names), serviceNameOf);
    QD_CO_TRY(
        require(!names.isEmpty(), target->key() + " has no known database; name its service"));
    QD_CO_TRY(require(names.size() == 1, "Choose one service: " + names.join(", ")));

    const QJsonObject workload = services->first();
    const auto selector = kube::podSelectorOf(workload);
    QD_CO_TRY(require(selector.has_value(), names.first() + " is not a server"));
    auto listing =
        target->client.list(kube::resourceOf(kube::Kind::Pod), {target->ns, selector->toString()});
    QD_CO_TRY_ASSIGN(pods, co_await listing);
    const auto pod = std::ranges::find_if(pods->items, kube::isPodReady);
    QD_CO_TRY(require(pod != pods->items.end(), names.first() + " has no pod that is ready"));
    co_return DatabaseShell{
        workload, files::podRunner(
                      target->client, target->ns, kube::stringAt(*pod, "metadata.name"),
                      kube::stringAt(mainContainerOf(workload), "name"))};
}

} // namespace qd::applications
