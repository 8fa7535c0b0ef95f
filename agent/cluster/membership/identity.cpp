// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/identity.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QCborArray>
#include <QDir>
#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <sys/stat.h>

namespace qd::node {

namespace {

QJsonObject toJson(const MemberInfo &member)
{
    return toMap(member).toJsonObject();
}

Result<MemberInfo> memberFromJson(const QJsonValue &value)
{
    return memberFromMap(QCborMap::fromJsonObject(value.toObject()));
}

QJsonArray toJson(const QList<MemberInfo> &members)
{
    QJsonArray out;
    for (const MemberInfo &member : members)
        out.append(toJson(member));
    return out;
}

QList<MemberInfo> membersFromJson(const QJsonValue &value)
{
    QList<MemberInfo> out;
    const QJsonArray all = value.toArray();
    for (const QJsonValue &each : all) {
        if (const auto member = memberFromJson(each))
            out.append(*member);
    }
    return out;
}

} // namespace

Result<NodeIdentity> loadIdentity(const NodePaths &paths)
{
    QFile file(paths.identity());
    if (!file.exists())
        return fail(
            code::notFound,
            QStringLiteral("%1 is not initialized; create a cluster with `quarterdeckd init`, or "
                           "join one with `quarterdeckd join`")
                .arg(paths.state));
    if (!file.open(QIODevice::ReadOnly))
        return fail(
            code::io,
            QStringLiteral("cannot read %1: %2").arg(file.fileName(), file.errorString()));
    const QJsonObject json = QJsonDocument::fromJson(file.readAll()).object();
    NodeIdentity out;
    out.cluster = idFromText(json.value(QLatin1String("clusterId")).toString());
    out.clusterName = json.value(QLatin1String("clusterName")).toString();
    out.founder = json.value(QLatin1String("founder")).toBool();
    out.started = json.value(QLatin1String("started")).toBool();
    out.removed = json.value(QLatin1String("removed")).toBool();
    out.diverged = json.value(QLatin1String("diverged")).toString();
    auto self = memberFromJson(json.value(QLatin1String("self")));
    if (out.cluster == 0 || !self || self->machineId.isEmpty())
        return fail(
            code::corrupt,
            QStringLiteral("%1 does not contain a valid node identity").arg(file.fileName()));
    out.self = std::move(*self);
    out.peers = membersFromJson(json.value(QLatin1String("peers")));
    out.founders = membersFromJson(json.value(QLatin1String("founders")));
    return out;
}

Result<void> saveIdentity(const NodePaths &paths, const NodeIdentity &identity)
{
    const QJsonObject json{
        {QStringLiteral("clusterId"), idText(identity.cluster)},
        {QStringLiteral("clusterName"), identity.clusterName},
        {QStringLiteral("founder"), identity.founder},
        {QStringLiteral("started"), identity.started},
        {QStringLiteral("removed"), identity.removed},
        {QStringLiteral("diverged"), identity.diverged},
        {QStringLiteral("self"), toJson(identity.self)},
        {QStringLiteral("peers"), toJson(identity.peers)},
        {QStringLiteral("founders"), toJson(identity.founders)}};
    return replaceFile(paths.identity(), QJsonDocument(json).toJson(), 0600)
        .map_error(uncapitalized);
}

Result<void> claimStateFolder(const NodePaths &paths, bool replacesWorker)
{
    const QString certificate = paths.pki() + QStringLiteral("/node.crt");
    const QString worker = replacesWorker ? QString() : paths.workerIdentity();
    for (const QString &trace : {paths.identity(), paths.wal(), certificate, worker}) {
        // The log's folder may be a disk that somebody has mounted.
        const bool isThere = trace == paths.wal() ? !QDir(trace).isEmpty(QDir::Files)
                                                  : !trace.isEmpty() && QFile::exists(trace);
        if (isThere)
            return fail(
                code::conflict, QStringLiteral("%1 already contains a node (%2 exists); to discard "
                                               "that node and keep its volumes, run `quarterdeckd "
                                               "reset --keep-volumes`")
                                    .arg(paths.state, trace));
    }
    if (!QDir().mkpath(paths.state) ||
        ::chmod(QFile::encodeName(paths.state).constData(), 0700) != 0)
        return fail(code::io, QStringLiteral("cannot create the directory %1").arg(paths.state));
    return {};
}

} // namespace qd::node
