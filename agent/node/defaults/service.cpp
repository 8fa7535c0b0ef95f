// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/defaults/service.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/kube/core/cluster_switches.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/setup/network_setup.h"
#include "agent/node/setup/setup.h"
#include "agent/store/encryption/engine/record.h"
#include "shared/formats/kube/pod.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/defaults.h"
#include "shared/protocol/api/methods/encryption.h"
#include "shared/protocol/api/methods/network.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::defaults {
namespace {

using kube::ClusterDefault;
using Storage = ClusterDefault::Storage;

constexpr qsizetype kMaxListed = 100;
constexpr int kAdoptionMs = 180'000; ///< a switch of the backend waits for every node
constexpr int kMaxOwnerDepth = 4;    ///< owner references can form a cycle

const QString kOn = QStringLiteral("on");
const QString kOff = QStringLiteral("off");
const QString kUnneeded = QStringLiteral("unneeded");

std::vector<kube::ObjectPtr>
selectObjects(const kube::State &state, const ClusterDefault::Selection &selection)
{
    QHash<QString, kube::ObjectPtr> byUid;
    kube::defaults::Objects all;
    for (const QString &kind : QString(selection.kinds).split(u' ', Qt::SkipEmptyParts)) {
        const kube::Resource *const resource = kube::findResource(kind);
        Q_ASSERT(resource);
        for (const auto &[key, object] : state.all(resource->kind)) {
            if (key.kind == kube::Kind::Pod && kube::isPodTerminal(object->json))
                continue;
            byUid.insert(object->uid, object);
            all.append(object->json);
        }
    }
    std::vector<kube::ObjectPtr> selected;
    for (const QJsonObject &json : all.isEmpty() ? all : selection.select(all))
        selected.push_back(byUid.value(kube::stringAt(json, "metadata.uid")));
    return selected;
}

/// Users know a pod by the workload that it belongs to.
QString workloadNameOf(const kube::State &state, kube::ObjectPtr object)
{
    for (int depth = 0; depth < kMaxOwnerDepth && !object->controllerUid.isEmpty(); ++depth) {
        for (const QJsonObject &owner : kube::objectsAt(object->json, "metadata.ownerReferences")) {
            const kube::Resource *const resource =
                kube::findResource(kube::stringAt(owner, "kind"));
            const kube::ObjectPtr found =
                resource && kube::boolAt(owner, "controller")
                    ? state.find({resource->kind, object->key.ns, kube::stringAt(owner, "name")})
                    : nullptr;
            object = found ? found : object;
        }
    }
    const kube::Key &key = object->key;
    return kube::resourceOf(key.kind).kindName + u'/' + (key.ns.isEmpty() ? "" : key.ns + u'/') +
           key.name;
}

class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context)
        : m_context(context)
    {
        rpc::serveTask(context.agent.methods, api::kDefaultsList, this, &Service::list, this);
        rpc::serveTask(context.agent.methods, api::kDefaultsAdopt, this, &Service::adopt, this);
    }

private:
    const kube::State &objects() const { return m_context.kubernetes.state(); }
    Result<QString> stateOf(const ClusterDefault &row) const;
    Result<QString> stateOfWireGuard() const;
    Task<api::Items<api::DefaultStatus>> list();
    Task<> adopt(api::Name request);
    Task<> setEntry(kube::ObjectPtr object, const char *path, QString key, QString value);
    Task<> callAsAdmin(const char *method, QCborMap request);

    operations::Context m_context;
};

Result<QString> Service::stateOf(const ClusterDefault &row) const
{
    switch (row.storage) {
    case Storage::Switch: {
        // Until Kubernetes is used, there is no such namespace. It is created with every switch.
        const kube::ObjectPtr holder = objects().find(kube::switchesKey());
        return !holder || kube::annotationOf(holder->json, row.switchKey()) == kOn ? kOn : kOff;
    }
    case Storage::Objects:
        return selectObjects(objects(), row.mark.unmarked).empty() ? kOn : kOff;
    case Storage::Encryption: {
        const auto record = m_context.agent.store.getLocal({encryption::kRecordKey});
        if (!isOkOrKeyNotFound(record))
            return fail(record.error());
        return record ? kOn : kOff;
    }
    case Storage::WireGuard:
        break;
    }
    return stateOfWireGuard();
}

Result<QString> Service::stateOfWireGuard() const
{
    const auto stored = m_context.agent.store.getLocal({network::kDefaultPrefix + "/config"});
    if (isKeyNotFound(stored))
        return kUnneeded;
    QD_TRY(stored);
    // The overlay's own health rule reports a configuration that is invalid.
    const auto config = network::parseNetworkConfig(stored->node.value);
    if (config && config->backend == network::Backend::WireGuard && !config->isSwitching)
        return kOn;
    const bool isPublic = std::ranges::any_of(
        m_context.agent.membership.members(), node::isPublicAddress, &control::Member::address);
    return isPublic ? kOff : kUnneeded;
}

Task<api::Items<api::DefaultStatus>> Service::list()
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    api::Items<api::DefaultStatus> rows;
    for (const ClusterDefault &row : kube::kClusterDefaults) {
        QD_CO_TRY_ASSIGN(state, stateOf(row));
        QStringList affected;
        if (*state == kOff) {
            for (const kube::ObjectPtr &object : selectObjects(objects(), row.affected))
                affected.append(workloadNameOf(objects(), object));
        }
        affected.removeDuplicates();
        rows.items.append(
            {QString::fromUtf8(row.name), row.release, row.effect, *state,
             affected.mid(0, kMaxListed), int(affected.size())});
    }
    co_return rows;
}

Task<> Service::adopt(api::Name request)
{
    const ClusterDefault *const row = kube::findClusterDefault(request.name.toStdString());
    if (!row)
        co_return fail(
            code::notFound,
            "Unknown default \"" + request.name + "\"; qdctl cluster defaults list has the names");
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(state, stateOf(*row));
    if (*state == kOn)
        co_return {};
    const api::NetworkBackend backend{"wireguard"};
    const ClusterDefault::Mark &mark = row->mark;
    switch (row->storage) {
    case Storage::Switch:
        co_return co_await setEntry(
            objects().find(kube::switchesKey()), "metadata.annotations", row->switchKey(), kOn);
    case Storage::Encryption:
        co_return co_await callAsAdmin(api::kEncryptionEnable.name, QCborMap());
    case Storage::WireGuard:
        co_return co_await callAsAdmin(api::kNetworkSetBackend.name, api::toMap(backend));
    case Storage::Objects:
        break;
    }
    const std::vector<kube::ObjectPtr> unmarked = selectObjects(objects(), mark.unmarked);
    for (const kube::ObjectPtr &object : unmarked)
        QD_CO_TRY(co_await setEntry(object, mark.path, mark.key, mark.value));
    co_return {};
}

/// As a patch, so that it is validated like the `kubectl annotate` that it replaces.
Task<> Service::setEntry(kube::ObjectPtr object, const char *path, QString key, QString value)
{
    QJsonObject patch;
    kube::setEntry(patch, path, key, value);
    const kube::WriteOptions options;
    const auto written = co_await m_context.kubernetes.api.patch(
        object->key, kube::PatchType::Merge, patch, options);
    if (!written)
        co_return fail(written.error().during("Cannot change " + object->key.name));
    co_return {};
}

/// The features that own these settings check the other nodes first.
Task<> Service::callAsAdmin(const char *method, QCborMap request)
{
    QD_CO_TRY(co_await node::callOwnAgent(m_context.config, method, request, kAdoptionMs));
    co_return {};
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.agent.isWorker ? nullptr : std::make_unique<Service>(context);
}

} // namespace qd::defaults
