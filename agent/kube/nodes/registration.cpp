// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/registration.h"

#include "agent/kube/nodes/mesh_members.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/kube/scheduling/engine/sites.h"
#include "agent/network/overlay/node_status.h"
#include "shared/base/architecture.h"
#include "shared/base/log.h"
#include "shared/formats/kube/status.h"
#include "shared/os/mounts.h"

#include <QCryptographicHash>
#include <QSysInfo>

namespace qd::kube::nodes {
namespace {

constexpr int kRegistrationRetryMs = 1'000;

} // namespace

Registration::Registration(
    const Context &context, const control::FeatureContext &agent, fleet::Service &fleet,
    quint16 apiPort, std::shared_ptr<DeviceSupply> devices)
    : m_context(context)
    , m_fleet(fleet)
    , m_store(agent.store)
    , m_stateDirectory(agent.workloads.stateDirectory)
    , m_unavailable(agent.workloads.unavailable)
    , m_key{Kind::Node, {}, context.nodeName}
    , m_report{
          .name = context.nodeName,
          .address = context.nodeIp,
          .apiPort = apiPort,
          .capacity = fleet.capacity()}
    , m_devices(std::move(devices))
{
    m_devices->changed = [this] { checkSoon(); };
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, [this] {
        if (m_updating.isRunning())
            return m_timer.start(kRegistrationRetryMs / 10);
        m_updating = update().spawn(this, [this](const Result<void> &updated) {
            if (updated)
                return;
            qCDebug(lcFleet).noquote() << "Cannot update the Node:" << updated.error().text();
            m_timer.start(kRegistrationRetryMs);
        });
    });
    connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
        if (change.kind() == Kind::Namespace || change.object().key == m_key)
            checkSoon();
    });
    connect(&fleet, &fleet::Service::stateChanged, this, &Registration::followPresence);
    connect(
        context.networkStatus, &network::NodeStatus::changed, this, &Registration::followPresence);
    checkSoon();
}

Registration::~Registration()
{
    m_devices->changed = [] {};
}

void Registration::checkSoon()
{
    if (!m_context.cache.isActive() || m_timer.isActive())
        return;
    m_timer.start(0);
}

void Registration::followPresence()
{
    if (!m_context.cache.isActive())
        return;
    const auto machine = m_fleet.state().machine(m_context.machineId, {});
    const auto metadata = machine ? std::optional(machine->metadata) : std::nullopt;
    if (std::exchange(m_report.metadata, metadata) != metadata)
        checkSoon();
    const QString hold = m_fleet.podHold();
    QString unavailable = hold.isEmpty() ? m_unavailable : hold;
    if (unavailable.isEmpty())
        unavailable = m_context.networkStatus->problem(network::NodeStatus::Part::PodNetwork);
    if (std::exchange(m_report.unavailable, unavailable) == unavailable)
        return;
    checkSoon();
    if (const ObjectPtr node = m_context.state().find(m_key); node && !hold.isEmpty())
        m_context.events.record(*node, "kubelet", EventType::Warning, "Held", hold);
}

/// The value of this node's site label; none unless it is on the mesh.
std::optional<QString> Registration::followSite()
{
    const QString key = QLatin1String(api::kMeshMembersKey) + u'/' + m_context.machineId;
    const QList<api::MeshMember> own = meshMembers(m_store, key);
    if (own.isEmpty())
        return std::nullopt;
    if (!m_meshRecord) {
        const store::KeyMirror::Handlers handlers{
            [](const store::Node &) {}, [](const QString &) {}, [this] { checkSoon(); }};
        m_meshRecord.emplace(m_store, key, handlers).start();
    }
    const QString &site = own.first().site;
    if (isLabelValue(site))
        return site;
    return QString::fromLatin1(
        QCryptographicHash::hash(site.toUtf8(), QCryptographicHash::Sha224).toHex());
}

void Registration::describeMachine()
{
    const QString version = QStringLiteral("v1.34.0+quarterdeck");
    m_report.storageBytes =
        os::fileSystemUsage(m_stateDirectory).value_or(os::FileSystemUsage()).totalBytes;
    m_report.nodeInfo = QJsonObject{
        {"machineID", m_context.machineId},
        {"systemUUID", ""},
        {"bootID", QString::fromLatin1(QSysInfo::bootUniqueId())},
        {"kernelVersion", QSysInfo::kernelVersion()},
        {"osImage", QSysInfo::prettyProductName()},
        {"containerRuntimeVersion", "quarterdeck://" QD_VERSION},
        {"kubeletVersion", version},
        {"kubeProxyVersion", ""},
        {"operatingSystem", "linux"},
        {"architecture", nodeArchitecture()}};
}

/// An agent that has been renamed leaves a Node behind, which its presence would keep Ready.
Task<> Registration::removeFormerNodes()
{
    std::vector<ObjectPtr> former;
    for (const auto &[key, node] : m_context.state().all(Kind::Node)) {
        if (key != m_key && scheduling::machineIdOf(node->json) == m_context.machineId)
            former.push_back(node);
    }
    for (const ObjectPtr &node : former) {
        const DeleteOptions options{.uid = node->uid};
        const auto removed = co_await m_context.api.remove(node->key, options);
        if (!removed && removed.error().code != code::denied) // a worker may not delete a Node
            co_return fail(removed.error());
    }
    co_return {};
}

Task<> Registration::update()
{
    if (m_report.nodeInfo.isEmpty())
        describeMachine();
    followPresence();
    m_report.devices = m_devices->counts;
    const std::optional<QString> site = followSite();
    const Mutation edit = [this, site](QJsonObject &node) -> Result<void> {
        const QString owner = scheduling::machineIdOf(node);
        if (!owner.isEmpty() && owner != m_context.machineId)
            return fail(conflictError(m_key, QStringLiteral("it belongs to machine ") + owner));
        applySelfReport(node, m_report, m_context.nowMs());
        setEntry(
            node, "metadata.labels", scheduling::kFoundSiteLabel,
            site ? QJsonValue(*site) : QJsonValue(QJsonValue::Undefined));
        return {};
    };
    QD_CO_TRY(co_await removeFormerNodes());
    const ObjectPtr known = m_context.state().find(m_key);
    QJsonObject node = known ? known->json : QJsonObject{{"apiVersion", "v1"}, {"kind", "Node"}};
    setAt(node, "metadata.name", m_key.name);
    if (const Result<void> edited = edit(node); !edited)
        co_return edited;
    if (!known) {
        const WriteOptions options;
        const auto created = co_await m_context.api.create(Kind::Node, node, options);
        co_return created.map([](const Written &) {});
    }
    if (node == known->json)
        co_return {};
    const auto written = co_await m_context.api.mutate(m_key, known->uid, edit);
    co_return written.map([](const ObjectPtr &) {});
}

} // namespace qd::kube::nodes
