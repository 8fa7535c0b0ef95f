// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/task_run.h"

#include "console/client/app_methods/applications.h"
#include "console/client/kube/http_transport.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/calls.h"
#include "console/client/session/kube_access.h"
#include "shared/formats/kube/json.h"

namespace qd::cli {
namespace {

Task<kubeclient::Endpoint> tokenEndpoint(session::Client *client, QByteArray token)
{
    QD_CO_TRY_ASSIGN(access, co_await fromFuture(session::kubeAccess(*client)));
    QSslConfiguration tls;
    tls.setPeerVerifyMode(QSslSocket::VerifyPeer);
    tls.setCaCertificates(QSslCertificate::fromData(access->authorityPem));
    co_return kubeclient::Endpoint{
        .host = access->host,
        .port = access->port,
        .tls = tls,
        .serverName = access->serverName,
        .token = token};
}

} // namespace

Task<> runAppTask(session::Client *client, automations::Job job, api::AppTask task, TaskLog log)
{
    auto transport = kubeclient::sessionTransport(*client);
    session::Client *author = client;
    if (const QByteArray token = job.definition.script.section(u'\n', 1, 1).toLatin1();
        !token.isEmpty()) {
        transport =
            kubeclient::httpTransport([client, token] { return tokenEndpoint(client, token); });
        author =
            kubeclient::contextClient({.ns = task.ns}, transport, {.isInvited = true}).release();
        author->setParent(client);
    }
    if (!task.services.isEmpty()) { // the cluster knows whether they have been renamed
        const api::AppTaskName name{task.ns, task.name, task.task};
        auto reading = fromFuture(session::call(*author, api::kAppTasks, name));
        QD_CO_TRY_ASSIGN(listed, co_await reading);
        task.services = listed->items.value(0, {task}).settings.services;
    }
    const TaskRun run{*author, kubeclient::Client(transport), job, task, log};
    if (task.task == applications::kGitTask)
        co_return co_await followGit(&run);
    if (task.task == applications::kUpdateTask)
        co_return co_await updateImages(&run);
    co_return co_await runInService(&run);
}

Task<QMap<QString, QJsonObject>> TaskRun::services() const
{
    const auto shown = co_await call(applications::kShow);
    if (!shown && shown.error().code != code::notFound)
        co_return fail(shown.error());
    QMap<QString, QJsonObject> rows;
    for (const QJsonObject &row : kube::objectsAt(shown.value_or(QJsonObject()), "services"))
        rows.insert(kube::stringAt(row, "name"), row);
    if (rows.isEmpty())
        co_return fail(kTaskSkipped, "Skipped: " + task.name + " is down");
    co_return rows;
}

Task<QString> TaskRun::readState(QString key) const
{
    const QString name = applications::taskStateName({task.ns, task.name, task.task});
    QD_CO_TRY_ASSIGN(
        state, co_await server.get(kube::resourceOf(kube::Kind::ConfigMap), task.ns, name));
    co_return kube::stringMapAt(*state, "data").value(key);
}

Task<> TaskRun::saveState(QString key, QString value) const
{
    auto patching = server.patch(
        kube::resourceOf(kube::Kind::ConfigMap), task.ns,
        applications::taskStateName({task.ns, task.name, task.task}), kube::PatchType::Merge,
        kube::toCompactJson({{"data", QJsonObject{{key, value}}}}));
    QD_CO_TRY(co_await patching);
    co_return {};
}

} // namespace qd::cli
