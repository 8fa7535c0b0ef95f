// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/applications_model.h"

#include "console/client/kube/open_context.h"
#include "console/models/applications/links.h"
#include "console/models/common/application_words.h"
#include "console/models/common/words.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/certificates.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/api/methods/kube.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/application/workloads.h"

namespace qd::models {
namespace {

using kubeclient::Informer;

constexpr qsizetype kMaxDiagnosed = 20;

struct ApplicationTable final : LiveTableModel<ApplicationRow> {
    using LiveTableModel::LiveTableModel;
    Tone::Value toneOfRow(const ApplicationRow &row) const override
    {
        return Tone::Value(row.tone);
    }
};

} // namespace

ApplicationsModel::ApplicationsModel(QObject *parent)
    : VisibleModel(parent)
{
    const std::vector<Column<ApplicationRow>> columns{
        {fieldText<&ApplicationRow::state>},
        {fieldText<&ApplicationRow::name>},
        {fieldText<&ApplicationRow::ns>},
        {fieldText<&ApplicationRow::kind>},
        {fieldText<&ApplicationRow::address>},
        {fieldText<&ApplicationRow::contents>},
        {[](const ApplicationRow &row) {
             return row.cpu < 0 ? QString() : ApplicationWords::cpu(row.cpu);
         },
         compareBy<&ApplicationRow::cpu>, false},
        {[](const ApplicationRow &row) {
             return row.memory < 0 ? QString() : formatSize(row.memory);
         },
         compareBy<&ApplicationRow::memory>, false}};
    m_table = std::make_unique<ApplicationTable>(
        &ApplicationRow::key, QLatin1String("key"), columns, this);
    m_table->sortBy(1, false);
    m_throttleMs = 500;
    connect(this, &ApplicationsModel::incidentsChanged, this, invalidator());
    connect(table(), &LiveTable::currentChanged, this, &ApplicationsModel::describeCurrent);
}

void ApplicationsModel::follow(session::Client *client)
{
    m_informers.clear();
    m_usage.clear();
    m_nodeUsage.follow(client, api::kNodeUsage, invalidator());
    m_pods.follow(client, api::kPodGroups, invalidator());
    m_states.follow(client, api::kStates, invalidator());
    m_ingress.follow(client, api::kIngressSettings, invalidator());
    m_routes.follow(client, api::kIngressRoutes, invalidator());
    m_certificates.follow(client, api::kTlsCertificates, invalidator());
    const QString selected = m_table->currentKey();
    auto rows = client ? std::make_unique<session::Subscription>() : nullptr;
    m_rows = rows.get();
    m_table->attach(std::move(rows));
    m_table->setCurrentKey(selected);
    if (!client)
        return;
    connect(session()->units(), &LiveTable::applied, m_rows, invalidator());
    connect(session()->staleness(), &StalenessModel::changed, m_rows, invalidator());
    if (kubeclient::openContextOf(*client))
        return watchKubernetes();
    session::readAddressBook(*client).spawn(m_rows, [this](const auto &book) {
        m_addressBook = book.value_or(m_addressBook);
        invalidate();
    });
    // If the agent cannot tell, the first pod does.
    fromFuture(session::call(*client, api::kKubeEndpoint)).spawn(m_rows, [this](const auto &reply) {
        if (reply && reply->active)
            watchKubernetes();
    });
}

void ApplicationsModel::watchKubernetes()
{
    if (!m_rows || !m_informers.empty())
        return;
    const kubeclient::Client client(kubeclient::sessionTransport(*session()->client()));
    const QString namespaces = kubeclient::namespacesOf(*session()->client()).join(u',');
    for (const QString name :
         {"Deployment/apps", "StatefulSet/apps", "DaemonSet/apps", "Job/batch", "CronJob/batch",
          "ReplicationController", "Service", "Ingress/networking.k8s.io", "PersistentVolumeClaim",
          "Secret"}) {
        kube::Resource type{.kindName = name.section(u'/', 0, 0), .group = name.section(u'/', 1)};
        type.plural = type.kindName.toLower() + (type.kindName.endsWith(u's') ? "es" : "s");
        type.traits = kube::Resource::Namespaced;
        kubeclient::Query query{.ns = namespaces};
        if (name == u"Secret")
            query.labelSelector = "owner in (helm,quarterdeck),status!=superseded";
        m_informers.push_back(std::make_unique<Informer>(client, type, query));
        connect(m_informers.back().get(), &Informer::changed, this, invalidator());
        connect(m_informers.back().get(), &Informer::stateChanged, this, invalidator());
    }
    diagnose(client).spawn(m_rows, ignore); // it never ends
    measure(client, {.ns = namespaces}).spawn(m_rows, ignore);
}

/// It never ends. Without the metrics API, the usage is unknown.
Task<> ApplicationsModel::measure(kubeclient::Client client, kubeclient::Query query)
{
    kube::Resource type{.kindName = "PodMetrics", .group = "metrics.k8s.io", .plural = "pods"};
    type.traits = kube::Resource::Namespaced;
    type.version = "v1beta1";
    for (int pauseMs = 300;; pauseMs = std::min(pauseMs * 4, 15'000)) {
        co_await sleepFor(std::chrono::milliseconds(pauseMs));
        const auto listing = (co_await client.list(type, query)).value_or(kubeclient::Listing());
        QHash<QString, QList<std::pair<kube::Selector, QString>>> owners; // by namespace
        for (const auto &[key, group] : m_groups.asKeyValueRange()) {
            for (const QJsonObject &object : std::as_const(group.objects)) {
                if (const auto selector = kube::podSelectorOf(object);
                    selector && ObjectSummary::isWorkload(object))
                    owners[kube::stringAt(object, "metadata.namespace")].append({*selector, key});
            }
        }
        m_usage.clear();
        for (const QJsonObject &pod : listing.items) {
            const auto labels = kube::stringMapAt(pod, "metadata.labels");
            const auto near = owners.value(kube::stringAt(pod, "metadata.namespace"));
            const auto owner = std::ranges::find_if(
                near, [&](const auto &each) { return each.first.matches(labels); });
            for (const QJsonObject &each : kube::objectsAt(pod, "containers")) {
                if (owner != near.end())
                    m_usage[owner->second] += WorkloadUsage{
                        {},
                        {},
                        kube::milliOf(each["usage"]["cpu"]),
                        kube::unitsOf(each["usage"]["memory"])};
            }
        }
        invalidate();
    }
}

/// A workload does not change when its pods fail in another way, so this polls.
Task<> ApplicationsModel::diagnose(kubeclient::Client client)
{
    for (int pauseMs = 300;; pauseMs = std::min(pauseMs * 2, 3000)) {
        co_await sleepFor(std::chrono::milliseconds(pauseMs));
        QHash<QString, deploy::Status> found;
        const QList<QJsonObject> unready = m_unready.mid(0, kMaxDiagnosed);
        for (const QJsonObject &workload : unready) {
            QD_CO_TRY_ASSIGN(status, co_await deploy::diagnose(client, workload));
            if (*status != deploy::statusOf(workload))
                found.insert(deploy::identityOf(workload), *status);
        }
        if (std::exchange(m_diagnoses, found) != found)
            invalidate();
    }
}

QHash<QString, QList<WorkloadUsage>> ApplicationsModel::usageWithUnits() const
{
    auto usage = m_usage;
    for (const NodeUsage &node : m_nodeUsage.rows) {
        for (const WorkloadUsage &used : node.workloads) {
            if (used.kind == u"unit" && !node.stale)
                usage[u'/' + used.name.section(u'.', 0, -2).section(u'@', 0, 0)] += used;
        }
    }
    return usage;
}

void ApplicationsModel::regroup()
{
    ApplicationGrouping grouping;
    grouping.diagnoses = m_diagnoses;
    grouping.addressBook = m_addressBook;
    grouping.ingress = m_ingress.rows.value("ingress");
    grouping.routes = m_routes.rows.values();
    grouping.certificates = m_certificates.rows;
    session()->nodes()->forEach([&](const Node &node) { grouping.nodeAddress = node.address; });
    m_unready.clear();
    QMap<QString, QMap<int, QJsonObject>> records;
    for (const auto &informer : m_informers) {
        QStringList keys = informer->objects().keys();
        keys.sort();
        for (const QString &key : std::as_const(keys)) {
            const QJsonObject object = informer->objects().value(key);
            const auto labels = kube::stringMapAt(object, "metadata.labels");
            const QString ns = kube::stringAt(object, "metadata.namespace");
            if (informer == m_informers.back())
                records[ns + u'/' + labels["name"]][labels["version"].toInt()] = object;
            else
                grouping.addObject(object);
            if (deploy::statusOf(object).state != deploy::Status::Done)
                m_unready.append(object);
        }
    }
    const auto known = std::exchange(m_decoded, {});
    for (const auto &[key, secrets] : records.asKeyValueRange()) {
        const QString id = key + u'/' + kube::stringAt(secrets.last(), "metadata.resourceVersion");
        const auto &revision = m_decoded[id] =
            known.contains(id) ? known.at(id) : deploy::decodeRevision(secrets.last());
        if (revision)
            grouping.addRevision(*revision);
        else
            grouping.groups[key].addPart(
                tr("Revision"), {}, applications::Degraded, revision.error().text());
    }
    const UnitsModel &all = *session()->units();
    const bool isLive = !session()->staleness()->value().isTotal();
    all.forEach([&](const Unit &unit) { grouping.addUnit(unit, isLive && all.isStale(unit)); });
    m_groups = grouping.groups;
    // The host has no route to a local cluster's own network. Its ports open through a forward.
    for (ApplicationGroup &group : m_groups) {
        if (session()->profile() == u"local")
            group.urls.removeIf([](const QString &url) { return url.contains(u"//192.168.231."); });
    }
}

ObjectState ApplicationsModel::stateOfGroup(const QString &key, const ApplicationGroup &group) const
{
    const bool isUnits = group.source == u"units";
    if ((!m_failures.isEmpty() && !isUnits) || !m_states.isSettled)
        return {};
    ObjectState known = m_states.rows.value("application/" + key);
    for (const QString &unit : isUnits ? group.parts.keys() : QStringList()) {
        const ObjectState own = m_states.rows.value("unit/" + unit);
        if (!own.id.isEmpty() && (known.id.isEmpty() || own.state > known.state))
            known = own;
    }
    return group.stateWith(known);
}

void ApplicationsModel::refresh()
{
    if (!m_pods.rows.isEmpty())
        watchKubernetes();
    m_failures.clear();
    for (const auto &informer : m_informers) {
        if (informer->state() == Informer::State::Loading)
            return;
        // A viewer cannot read Secrets, and another Kubernetes may lack some kinds.
        const char *const harmless = informer == m_informers.back() ? "Forbidden" : "NotFound";
        const bool isUnrecorded =
            session()->isRecorded() && informer->error().code == code::unsupported;
        const bool isMarkedStale =
            informer->state() == Informer::State::Stale && session()->staleness()->isStale();
        if (informer->state() != Informer::State::Live && !isUnrecorded && !isMarkedStale &&
            !kube::hasReason(informer->error(), harmless))
            m_failures.append(informer->error().text());
    }
    m_failures.removeDuplicates();
    if (!m_rows || !m_pods.isSettled)
        return;
    QStringList removed = m_groups.keys();
    regroup();
    removed.removeIf([this](const QString &key) { return m_groups.contains(key); });
    const kube::StringMap sources{
        {"form", tr("Form")}, {"compose", "Compose"}, {"helm", "Helm"}, {"units", tr("Units")}};
    const auto usage = usageWithUnits();
    QList<QCborMap> rows;
    for (const auto &[key, group] : m_groups.asKeyValueRange()) {
        group.urls.removeDuplicates();
        if (group.summary.isEmpty())
            group.summary = deploy::imagesOf(group.objects);
        const QString source = sources.value(group.source, tr("Manifests"));
        ApplicationRow row{key, source, key.section(u'/', 0, 0), key.section(u'/', 1)};
        const ObjectState state = stateOfGroup(key, group);
        row.state = nameOf(state.state);
        row.tone = toneOf(state.state);
        if (state.until.isValid() || group.cause.isEmpty())
            group.cause = state.state > ObjectState::State::Running ? state.cause : QString();
        for (const WorkloadUsage &used : usage.value(key)) {
            row.cpu = std::max(row.cpu, 0LL) + used.cpuMillicores;
            row.memory = std::max(row.memory, 0LL) + used.memoryBytes;
        }
        row.address = group.urls.value(0);
        row.contents = group.cause.isEmpty() ? group.summary : ApplicationWords::plain(group.cause);
        if (group.hasNewerImage && group.cause.isEmpty())
            row.contents = tr("A newer image is available");
        // An exit code says more than the incident's headline.
        if (!group.cause.contains(u"exited with code"))
            row.contents = m_incidents.value(key, row.contents).toString();
        rows += codec::toCbor(row);
    }
    m_table->setStaleness(session()->staleness()->value());
    if (rows.isEmpty() && !m_failures.isEmpty())
        Q_EMIT m_rows->failed({code::unreachable, m_failures.first()});
    else if (m_table->phase() == LiveTable::Ready)
        Q_EMIT m_rows->changed(rows, removed);
    else
        Q_EMIT m_rows->reset(rows);
    describeCurrent();
}

void ApplicationsModel::describeCurrent()
{
    const ApplicationGroup group = m_groups.value(m_table->currentKey());
    m_current = {
        {"source", group.source},
        {"summary", group.summary},
        {"cause", group.cause},
        {"parts", group.parts.values()},
        {"links", linksOf(group)}};
    for (const QJsonObject &object : group.objects + group.shared) {
        if (object["kind"] == "PersistentVolumeClaim")
            m_current["hasVolumes"] = true;
        else if (applications::isStopped(object))
            m_current["hasStopped"] = true;
        else if (
            object["kind"] == "CronJob" ||
            (ObjectSummary::isWorkload(object) && object["kind"] != "Job"))
            m_current["runs"] = true;
    }
    if (!group.source.isEmpty())
        m_current["historyKey"] = m_table->currentKey();
    else if (deploy::nameOf(group.objects.value(0)).startsWith(u"Deployment/"))
        m_current["historyKey"] = kubeclient::keyOf(group.objects.first());
    Q_EMIT changed();
}

} // namespace qd::models
