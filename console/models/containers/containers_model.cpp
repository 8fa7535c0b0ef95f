// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/containers_model.h"

#include "console/client/api/workload_streams.h"
#include "console/client/session/calls.h"
#include "console/models/containers/run_form.h"
#include "shared/async/while_alive.h"

namespace qd::models {
namespace {

struct VerbMessages {
    QString done;
    QString failed;
};

VerbMessages messagesOf(const QString &verb)
{
    using Model = ContainersModel;
    const QHash<QString, VerbMessages> messages{
        {"start", {Model::tr("Started %1"), Model::tr("Cannot start %1")}},
        {"stop", {Model::tr("Stopped %1"), Model::tr("Cannot stop %1")}},
        {"restart", {Model::tr("Restarted %1"), Model::tr("Cannot restart %1")}},
        {"pause", {Model::tr("Paused %1"), Model::tr("Cannot pause %1")}},
        {"unpause", {Model::tr("Resumed %1"), Model::tr("Cannot resume %1")}},
        {"remove", {Model::tr("Removed %1"), Model::tr("Cannot remove %1")}}};
    return messages.value(verb, {Model::tr("Changed %1"), Model::tr("Cannot change %1")});
}

} // namespace

ContainersModel::ContainersModel(QObject *parent)
    : ClusterViewModel(parent)
{
    addTable(m_table, api::kContainers.name);
}

QFuture<Result<QStringList>> ContainersModel::fetchWarnings()
{
    return session::mapResult(
        session::call(*client(), api::kContainerList), &api::ClusterListing<Container>::warnings);
}

void ContainersModel::reset()
{
    m_pending.clear();
    m_runError.clear();
    m_starting = false;
    Q_EMIT changed();
}

void ContainersModel::act(const QString &verb, const QVariantMap &container)
{
    if (client() == nullptr)
        return;
    const QString id = container.value("id").toString();
    const QString state = container.value("state").toString();
    const api::ContainerAction request{
        .verb = verb,
        .name = id,
        .node = container.value("node").toString(),
        .force = verb == "remove" && state != "Created" && state != "Exited"};
    m_pending.append(id);
    Q_EMIT changed();
    session::call(*client(), api::kContainerAct, request, {session::kWorkloadDeadlineMs, {}})
        .then(whileAlive(
            calls(), [this, id, messages = messagesOf(verb),
                      name = container.value("name").toString()](const Result<void> &result) {
                m_pending.removeOne(id);
                Q_EMIT changed();
                if (result)
                    Q_EMIT done(messages.done.arg(name));
                else
                    Q_EMIT failed(messages.failed.arg(name), result.error().text());
            }));
}

void ContainersModel::run(const QVariantMap &form)
{
    if (client() == nullptr || m_starting)
        return;
    const auto request = parseRunForm(form);
    m_runError = request ? QString() : request.error().text();
    m_starting = request.has_value();
    Q_EMIT changed();
    if (!request)
        return;
    session::call(*client(), api::kContainerRun, *request, {session::kWorkloadDeadlineMs, {}})
        .then(
            whileAlive(calls(), [this, image = request->image](const Result<Container> &container) {
                finishRun(image, container);
            }));
}

void ContainersModel::finishRun(const QString &image, const Result<Container> &container)
{
    m_starting = false;
    m_runError = container ? QString() : container.error().text();
    Q_EMIT changed();
    if (container) {
        Q_EMIT done(tr("Started %1").arg(container->name));
        Q_EMIT started(container->id);
    } else if (!m_formOpen) {
        Q_EMIT failed(tr("Cannot run %1").arg(image), m_runError);
    }
}

bool ContainersModel::isClusterUnit(const QString &unit) const
{
    return session() != nullptr && session()->units()->find(unit) != nullptr;
}

} // namespace qd::models
