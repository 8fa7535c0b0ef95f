// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/device_manager.h"

#include "agent/kube/kubelet/device_files.h"
#include "agent/kube/kubelet/device_registrar.h"
#include "agent/kube/kubelet/engine/limit_shares.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "shared/async/file_worker.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::kube::kubelet {
namespace {

Result<void> writeDeviceLedger(const QString &path, const QByteArray &bytes)
{
    if (bytes.size() > DeviceLedger::kMaxBytes)
        return fail(sizeLimitError(DeviceLedger::kMaxBytes).during("Cannot write " + path));
    QD_TRY(makeDirectory(QFileInfo(path).path()));
    return replaceFile(path, bytes, 0600);
}

bool mountsDevicePlugins(const QJsonObject &volume)
{
    return volume.contains(u"hostPath") && matchesWhole(
                                               stringAt(volume, "hostPath.path") + u'/',
                                               "/+var/+lib/+kubelet/+(device-plugins/.*)?");
}

bool hasExtendedResources(const QJsonObject &pod)
{
    return std::ranges::any_of(allContainers(pod), [](const QJsonObject &container) {
        return objectAt(container, "resources.limits").keys().join(u' ').contains(u'/');
    });
}

} // namespace

DeviceManager::DeviceManager(Context context, Setup setup)
    : m_context(std::move(context))
    , m_setup(std::move(setup))
    , m_path(m_setup.stateDirectory + "/kube/devices.json")
{
    m_writer.setMaxThreadCount(1);
    const auto ledger =
        readFileBytes(m_path, DeviceLedger::kMaxBytes).and_then(DeviceLedger::decode);
    if (ledger) {
        m_ledger = *ledger;
        m_saved = m_ledger.encode();
    } else if (ledger.error().code != code::notFound) {
        m_loaded = fail(
            "FailedDeviceAllocation",
            QStringLiteral("Cannot load %1 (%2); delete the node's pods that use devices, remove "
                           "the file and restart the agent")
                .arg(m_path, ledger.error().text()));
        warn(m_loaded.error().text());
    }
    for (const QString &resource : resources())
        m_setup.supply->counts.insert(resource, {});
}

void DeviceManager::listenIfNeeded(const QJsonObject &pod)
{
    if (m_registrar || (!QFileInfo::exists(kDevicePluginDirectory) &&
                        std::ranges::none_of(objectsAt(pod, "spec.volumes"), mountsDevicePlugins)))
        return;
    auto registrar = serveDeviceRegistration(std::bind_front(&DeviceManager::accept, this));
    if (registrar)
        m_registrar = std::move(*registrar);
    else if (const QString text = registrar.error().text();
             std::exchange(m_listenError, text) != text)
        warn("Cannot accept device plug-ins: " + text);
}

Result<void> DeviceManager::accept(const DeviceRegistration &registration)
{
    QD_TRY(m_loaded);
    const QString &resource = registration.resource;
    if (!m_ledger.grants.contains(resource)) {
        if (m_ledger.grants.size() >= kMaxResources)
            return fail(
                code::limit, QStringLiteral("the node has %1 device resources").arg(kMaxResources));
        m_ledger.grants.insert(resource, {});
    }
    if (const PluginPtr old = m_plugins.value(resource))
        old->retire();
    const auto changed = [this, resource] {
        publish(resource).spawn(&m_tasks, [this, resource](const Result<void> &published) {
            if (!published)
                warn(
                    "The devices of " + resource + " are unavailable: " + published.error().text());
        });
    };
    m_plugins[resource] = std::make_shared<DevicePlugin>(
        kDevicePluginDirectory + u'/' + registration.socketName, changed);
    if (m_setup.supply->counts.contains(resource)) {
        m_setup.supply->counts[resource].healthy = 0;
        m_setup.supply->changed();
    }
    return {};
}

/// The resource is stored first, so that the next agent knows that its pods need a plug-in.
Task<> DeviceManager::publish(QString resource)
{
    const auto saved = co_await save();
    const Result<DeviceHealth> devices = m_plugins.value(resource)->devices();
    nodes::DeviceCount &count = m_setup.supply->counts[resource];
    count.all = devices ? devices->size() : count.all;
    count.healthy = devices ? devices->keys(true).size() : 0;
    m_setup.supply->changed();
    m_setup.changed();
    QD_CO_TRY(devices);
    co_return saved;
}

Result<DeviceManager::PluginPtr> DeviceManager::pluginOf(const QString &resource) const
{
    const PluginPtr plugin = m_plugins.value(resource);
    if (!plugin)
        return fail(code::unreachable, "the plug-in has not registered");
    QD_TRY(plugin->devices());
    return plugin;
}

bool DeviceManager::isRequestedBy(const QJsonObject &pod) const
{
    return !m_ledger.grants.isEmpty() && hasExtendedResources(pod);
}

Task<> DeviceManager::allocate(QJsonObject pod)
{
    if (!hasExtendedResources(pod))
        co_return {};
    QD_CO_TRY(m_loaded);
    const QStringList names = resources();
    for (const QString &resource : names) {
        const auto done = co_await allocateResource(pod, resource);
        if (!done)
            co_return fail(
                done.error().during("Cannot allocate " + resource).as("FailedDeviceAllocation"));
    }
    co_return {};
}

Task<QStringList>
DeviceManager::reserve(PluginPtr plugin, QString resource, QString uid, qint64 count)
{
    for (auto &holders : m_ledger.grants) {
        for (const QString &holder : holders.keys()) {
            if (!m_setup.isActive(holder))
                holders.remove(holder);
        }
    }
    const QStringList available = m_ledger.available(resource, uid, *plugin->devices());
    QStringList preferred;
    if (plugin->options().hasPreferences && available.size() > count) {
        const auto response = co_await plugin->call(
            "GetPreferredAllocation", encodePreferenceRequest(available, int(count)));
        QD_CO_TRY_ASSIGN(ids, response.and_then(decodePreferredDevices));
        preferred = *ids;
    }
    QD_CO_TRY(plugin->devices());
    co_return m_ledger.reserve(resource, uid, count, *plugin->devices(), preferred);
}

Task<> DeviceManager::allocateResource(QJsonObject pod, QString resource)
{
    const QString uid = stringAt(pod, "metadata.uid");
    const LimitShares limits = limitSharesOf(pod, resource);
    if (limits.total == 0)
        co_return {};
    QD_CO_TRY_ASSIGN(plugin, pluginOf(resource));
    QD_CO_TRY_ASSIGN(ids, co_await reserve(*plugin, resource, uid, limits.total));
    DeviceGrant grant{*ids, (*plugin)->options().needsPreStart};
    for (const LimitShare &share : limits.shares) {
        const QByteArray request = encodeAllocateRequest(ids->mid(share.offset, share.amount));
        QD_CO_TRY_ASSIGN(response, co_await (*plugin)->call("Allocate", request));
        DeviceEdits edits;
        if (const auto decoded = decodeAllocation(*response, edits); !decoded)
            co_return fail(decoded.error().during("invalid response to Allocate"));
        grant.allocations.insert(share.container, *response);
    }
    m_ledger.grants[resource].insert(uid, grant);
    co_return co_await save();
}

Task<> DeviceManager::preStart(QJsonObject pod, QString container, QString resource)
{
    const DeviceGrant grant = m_ledger.grants.value(resource).value(stringAt(pod, "metadata.uid"));
    const LimitShares limits = limitSharesOf(pod, resource);
    const auto share = std::ranges::find(limits.shares, container, &LimitShare::container);
    if (!grant.needsPreStart || share == limits.shares.end())
        co_return {};
    QD_CO_TRY_ASSIGN(plugin, pluginOf(resource));
    const QByteArray request = encodePreStartRequest(grant.ids.mid(share->offset, share->amount));
    QD_CO_TRY(co_await (*plugin)->call("PreStartContainer", request));
    co_return {};
}

Task<nativeruntime::Launch>
DeviceManager::equip(PodInputs inputs, QJsonObject container, nativeruntime::Launch launch)
{
    if (!hasExtendedResources(inputs.pod))
        co_return launch;
    QD_CO_TRY(m_loaded);
    QD_CO_TRY_ASSIGN(variables, containerVariables(inputs, container));
    const QString name = stringAt(container, "name");
    const QString uid = stringAt(inputs.pod, "metadata.uid");
    const QStringList names = resources();
    DeviceEdits edits;
    for (const QString &resource : names) {
        const auto allocations = m_ledger.grants.value(resource).value(uid).allocations;
        if (!allocations.contains(name))
            continue;
        QD_CO_TRY(decodeAllocation(allocations[name], edits));
        const auto prepared = co_await preStart(inputs.pod, name, resource);
        if (!prepared)
            co_return fail(prepared.error().during("cannot prepare " + resource));
    }
    edits.defaults.removeIf([&variables](const QString &variable) {
        return variables->contains(variable.section(u'=', 0, 0));
    });
    co_return co_await inWorker(fileWorkers(), applyDeviceEdits, launch, edits);
}

Task<> DeviceManager::save()
{
    const QByteArray bytes = m_ledger.encode();
    if (bytes == m_saved)
        co_return {};
    m_saved.clear();
    QD_CO_TRY(co_await inWorker(m_writer, writeDeviceLedger, m_path, bytes));
    if (bytes == m_ledger.encode()) // otherwise another write may be in flight
        m_saved = bytes;
    co_return {};
}

void DeviceManager::warn(const QString &message) const
{
    qCWarning(lcNode).noquote() << message;
    if (const ObjectPtr node = m_context.state().find({Kind::Node, {}, m_context.nodeName}))
        m_context.events.record(
            *node, "kubelet", EventType::Warning, "DevicePluginFailed", message);
}

} // namespace qd::kube::kubelet
