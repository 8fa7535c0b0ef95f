// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/versions.h"

#include "agent/fleet/service.h"
#include "agent/host/systemd/client.h"
#include "shared/base/build_version.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/model/etcd_error.h"

#include <QDBusVariant>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd::node {
namespace {

constexpr qsizetype kMaxReportedVersionChars = 100;

/// From the Manager's property Version: "252 (quarterdeck 0.1.0)", or systemd's own number.
QString unitEngineVersion(const QString &property)
{
    const QString own = property.section(QStringLiteral("(quarterdeck "), 1).section(u')', 0, 0);
    return own.isEmpty() ? QStringLiteral("systemd ") + property : own;
}

void publishVersions(fleet::Presence &presence, const QString &unitEngine)
{
    presence.setPrograms([unitEngine] {
        return QJsonObject{
            {"Agent", runningVersion()},
            {"UnitEngine", unitEngine},
            {"Installed", installedVersion()}};
    });
}

Result<api::Items<api::NodeVersions>> readVersions(const store::StoreClient &store)
{
    const fleet::Keys keys;
    const auto machines =
        store.getLocal({.key = keys.prefix() + QStringLiteral("/machines"), .recursive = true});
    api::Items<api::NodeVersions> all;
    if (isKeyNotFound(machines))
        return all;
    QD_TRY(machines);
    for (const store::Node &machine : machines->node.children) {
        const QString id = machine.key.section(u'/', -1);
        const auto presence =
            std::ranges::find(machine.children, keys.machineObject(id), &store::Node::key);
        if (presence == machine.children.end())
            continue;
        const QJsonObject programs =
            QJsonDocument::fromJson(presence->value).object().value(u"Programs").toObject();
        const auto field = [&programs](QStringView name) {
            return programs.value(name).toString().left(kMaxReportedVersionChars);
        };
        all.items.append({id, field(u"Agent"), field(u"UnitEngine"), field(u"Installed")});
    }
    return all;
}

/// Asks for the version on each connection, because the unit engine may have been replaced.
void queryUnitEngine(systemd::Client &client, fleet::Presence &presence)
{
    client.open();
    client.managerProperty(
        QStringLiteral("Version"), [&client, &presence](const Result<QVariantList> &reply) {
            QMetaObject::invokeMethod(&client, &systemd::Client::close, Qt::QueuedConnection);
            if (!reply)
                qCWarning(lcNode).noquote()
                    << "cannot read the unit engine's version:" << reply.error().text();
            const QVariant value =
                reply ? reply->value(0).value<QDBusVariant>().variant() : QVariant();
            publishVersions(presence, reply ? unitEngineVersion(value.toString()) : QString());
        });
}

} // namespace

control::Feature startVersions(const control::FeatureContext &context, fleet::Service &fleet)
{
    rpc::serve(context.methods, api::kNodeVersions, [&store = context.store](const auto &call) {
        call.reply(readVersions(store));
    });
    publishVersions(fleet.presence(), {});
    auto feature = std::make_unique<QObject>();
    QObject::connect(
        &fleet.backend(), &fleet::UnitBackend::connectionChanged, feature.get(),
        [&fleet, owner = feature.get(), socket = context.engineSocket](bool isConnected) {
            qDeleteAll(QObjectList(owner->children())); // cancels the previous query
            if (isConnected)
                queryUnitEngine(
                    *new systemd::Client(
                        {socket}, systemd::Client::Subscription::JobResults, owner),
                    fleet.presence());
        });
    return feature;
}

} // namespace qd::node
