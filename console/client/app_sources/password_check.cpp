// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/password_check.h"

#include "console/client/app_orders/client_target.h"
#include "console/client/files/command_runner.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/passwords.h"

namespace qd::definition {
namespace {

using deploy::LoginChange;
using kube::stringAt;

// The arguments are the size of the password on standard input, the user, and the pod's address.
// PostgreSQL's image asks for no password on the loopback address.
constexpr const char *kPostgresLogin = R"sh(unset PGHOSTADDR
PGPASSWORD=$(head -c "$1") timeout 20 psql -Xw -h "$3" -U "$2" -d postgres -c 'SELECT 1')sh";
constexpr const char *kMySqlLogin = R"sh(client=$(command -v mariadb || command -v mysql)
MYSQL_PWD=$(head -c "$1") timeout 20 "$client" -u "$2" -e 'SELECT 1')sh";

/// It need not be ready: its health check may have the old password.
bool runsMainContainer(const QJsonObject &pod)
{
    const QJsonObject status = kube::objectsAt(pod, "status.containerStatuses").value(0);
    return kube::valueAt(status, "state.running").isObject() &&
           stringAt(pod, "metadata.deletionTimestamp").isEmpty();
}

Task<> logIn(kubeclient::Client client, QJsonObject pod, LoginChange change)
{
    QByteArray password = change.login.password.toUtf8();
    files::RemoteCommand command{
        {"sh", "-c", change.isPostgres ? kPostgresLogin : kMySqlLogin, "sh",
         QString::number(password.size()), change.login.user, stringAt(pod, "status.podIP")}};
    command.output = [](const QByteArray &) { return Result<void>(); };
    command.input = [&password] { return Result<QByteArray>(std::exchange(password, {})); };
    const files::Runner run = files::podRunner(
        client, stringAt(pod, "metadata.namespace"), stringAt(pod, "metadata.name"),
        stringAt(applications::mainContainerOf(change.workload), "name"));
    QD_CO_TRY_ASSIGN(ended, co_await run(command));
    if (ended->exitCode != 0)
        co_return fail(code::denied, QString::fromUtf8(ended->errors).simplified());
    co_return {};
}

QString adviceToChange(const deploy::Application &app, const LoginChange &change)
{
    const QString exec = "qdctl app exec " + app.ns + u'/' + app.name + " -s " +
                         applications::serviceNameOf(change.workload) + " -it -- ";
    if (change.isPostgres && change.replacesPassword)
        return exec + "psql -d postgres -U " + change.login.user + " -c '\\password'";
    return (change.replacesPassword ? "ALTER USER, in " : "CREATE USER or ALTER USER, in ") + exec +
           "sh";
}

} // namespace

Task<> checkPasswords(kubeclient::Client client, deploy::Plan plan, QList<QJsonObject> former)
{
    deploy::ClientTarget cluster(client, plan.application.ns);
    QD_CO_TRY_ASSIGN(changes, co_await deploy::changedLogins(&cluster, plan, former));
    for (const LoginChange &change : *changes) {
        QD_CO_TRY_ASSIGN(pods, co_await cluster.podsOf(change.workload));
        const auto pod = std::ranges::find_if(*pods, runsMainContainer);
        // Without a login that the image accepts, it has never started, and so has no data yet.
        if (pod == pods->end() && !change.replacesPassword)
            continue;
        Result<void> accepted = fail(
            code::conflict, "it does not run. Start it with the old value, or delete its volume");
        if (pod != pods->end())
            accepted = co_await logIn(client, *pod, change);
        if (!accepted)
            co_return fail(
                code::conflict,
                change.text() +
                    ". Keep the old value, or first set the new one in the database, with " +
                    adviceToChange(plan.application, change) +
                    ". The login failed: " + accepted.error().text() +
                    ". To skip this check, give the service the variable " +
                    deploy::kPasswordCheckVariable + "=false");
    }
    co_return {};
}

} // namespace qd::definition
