// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/upgrade/service.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/local_rows.h"
#include "agent/kube/core/application_records.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/storage.h"
#include "agent/node/setup/setup.h"
#include "agent/node/upgrade/pod_network.h"
#include "agent/operations/automations/catalog.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/store/encryption/engine/record.h"
#include "shared/base/release.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/api/methods/encryption.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/upgrade/check.h"
#include "shared/protocol/upgrade/migration.h"
#include "shared/protocol/upgrade/scripts.h"

// The migration has four independent parts. Each follows from stored state, so any leader resumes.
//
//     every node upgraded, -+-> each object, then the record on kube-system
//     and no finding        +-> encryption at rest, if it is off
//                           +-> the network of confined users' namespaces, also after a restore
//                           +-> WireGuard, if the nodes' traffic is plain text
namespace qd::upgrade {
namespace {

/// The check reads every workload, and nothing waits for it.
constexpr int kCheckDelayMs = 1000;

std::vector<kube::ObjectPtr> checkedObjects(const kube::State &state)
{
    std::vector<kube::ObjectPtr> objects;
    for (const char *name : kCheckedKinds) {
        for (const auto &[key, object] : state.all(kube::findResource(name)->kind)) {
            if (key.kind != kube::Kind::Secret || kube::isApplicationRevision(*object))
                objects.push_back(object);
        }
    }
    return objects;
}

std::vector<kube::ObjectPtr> unmigratedObjects(const kube::State &state, const History &history)
{
    std::vector<kube::ObjectPtr> objects = checkedObjects(state);
    for (const char *name : {"PersistentVolume", "PersistentVolumeClaim"}) {
        for (const auto &[key, object] : state.all(kube::findResource(name)->kind))
            objects.push_back(object);
    }

    // An application may be isolated although its cluster was not: this release has deployed it.
    QSet<QString> isolated;
    for (const auto &[key, policy] : state.all(kube::findResource("NetworkPolicy")->kind)) {
        if (kube::isolation::isMarked(policy->json))
            isolated += saved_objects::applicationOf(*policy);
    }
    isolated.remove(QString());

    std::erase_if(objects, [&](const kube::ObjectPtr &object) {
        if (object->key.kind == kube::kinds::kClaim &&
            isolated.contains(saved_objects::applicationOf(*object)))
            return true;
        const QJsonObject stored = object->json;
        return migrated(history, stored) == stored;
    });
    return objects;
}

QStringList namespacesToConfine(const kube::State &state)
{
    QList<QJsonObject> objects;
    for (const char *name : {"Namespace", "RoleBinding"}) {
        for (const auto &[key, object] : state.all(kube::findResource(name)->kind))
            objects += object->json;
    }
    return kube::confined::namespacesToConfine(objects);
}

class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context);
    QList<HealthProblem> problems() const override;

private:
    struct Script {
        QString revision;
        QStringList additions;
        QStringList unconsentedCalls;
    };

    const kube::State &state() const { return m_context.kubernetes.state(); }
    bool isRelevant(const kube::Change &change) const;
    void decide(operations::Step &step);
    bool runCheck(operations::Step &step);
    Task<> readScript(QString name, QString revision);
    Task<> migrateObjects();
    Task<> confineNetwork(QString ns);
    Task<> enableEncryption();

    operations::Context m_context;
    store::StoreClient &m_store = m_context.agent.store;
    operations::Records<QByteArray> m_accepted{m_store, kAcceptedDirectory};
    operations::Records<QByteArray> m_encryption{m_store, encryption::kRecordKey};
    operations::Records<automations::Record> m_automations{
        m_store, automations::kRecords.chopped(1), automations::kFormat};
    PodNetwork m_network{m_context};
    QMap<QString, Script> m_scripts; ///< by the name of the automation
    Findings m_findings;
    bool m_isEncrypted = false; ///< a new cluster is, even before it has the record
    operations::Controller m_controller;
};

Service::Service(const operations::Context &context)
    : m_context(context)
    , m_controller(
          context.runtime, {.name = "upgrade",
                            .records =
                                {&m_accepted, &m_encryption, &m_automations, &m_network.config(),
                                 &m_network.verdict(), &m_network.ingress()},
                            .isRelevant = std::bind_front(&Service::isRelevant, this),
                            .delayMs = kCheckDelayMs,
                            .termEnded = [this] { m_findings.clear(); },
                            .step = std::bind_front(&Service::decide, this)})
{
    connect(
        context.access, &access::Service::nodeReleasesChanged, &m_controller,
        &operations::Controller::wake);
}

bool Service::isRelevant(const kube::Change &change) const
{
    const QString &kind = kube::resourceOf(change.kind()).kindName;
    if (kind == u"Namespace" || kind == u"RoleBinding")
        return true;
    return std::ranges::any_of(kCheckedKinds, [&](const char *each) { return kind == each; }) &&
           !kube::upgradeHistoryOf(state()).isMigrated();
}

void Service::decide(operations::Step &step)
{
    const bool isComplete = runCheck(step);
    if (!isComplete || !m_findings.isEmpty() || !m_context.access->isEveryNodeUpgraded())
        return;

    if (!kube::upgradeHistoryOf(state()).isMigrated())
        step.act("objects", migrateObjects());
    if (m_encryption.all().isEmpty() && !m_isEncrypted)
        step.act("encryption", enableEncryption());
    for (const QString &ns : namespacesToConfine(state()))
        step.act("namespace " + ns, confineNetwork(ns));
    m_network.decide(step);
}

/// Updates the findings. Returns false while a script has yet to be read.
bool Service::runCheck(operations::Step &step)
{
    Facts facts;
    if (const kube::ObjectPtr system = state().find(kube::systemNamespaceKey()))
        facts.system = system->json;
    if (!needsCheck(facts.system)) {
        m_findings.clear();
        m_scripts.clear();
        return true;
    }

    bool isComplete = true;
    for (const auto &[name, record] : m_automations.all().asKeyValueRange()) {
        if (applications::taskOf(record.definition)) // it has no script of a user's
            continue;
        if (const Script script = m_scripts.value(name); script.revision == record.revision) {
            facts.scriptAdditions.insert(name, script.additions);
            facts.unconsentedCalls.insert(name, script.unconsentedCalls);
        } else {
            isComplete = false;
            step.act("script " + name, readScript(name, record.revision));
        }
    }
    for (const kube::ObjectPtr &object : checkedObjects(state()))
        facts.objects += object->json;
    facts.accepted = {m_accepted.all().keyBegin(), m_accepted.all().keyEnd()};
    m_findings = check(facts);
    return isComplete;
}

Task<> Service::readScript(QString name, QString revision)
{
    QD_CO_TRY_ASSIGN(payload, co_await automations::readPayload(m_store, name, revision));
    m_scripts.insert(
        name, {revision, qtAdditionsIn(payload->script), unconsentedCallsIn(payload->script)});
    co_return {};
}

Task<> Service::migrateObjects()
{
    History history = kube::upgradeHistoryOf(state());
    const kube::Mutation migrate = [history](QJsonObject &json) {
        json = migrated(history, json);
        return Result<void>();
    };
    const std::vector<kube::ObjectPtr> objects = unmigratedObjects(state(), history);
    for (const kube::ObjectPtr &object : objects) {
        const auto written =
            co_await m_context.kubernetes.api.mutate(object->key, object->uid, migrate);
        if (!written && !kube::hasReason(written.error(), "NotFound"))
            co_return fail(written.error().during("Cannot migrate " + object->key.name));
    }
    if (!objects.empty()) { // the next step sees what was created meanwhile
        m_controller.wake();
        co_return {};
    }

    const qint64 nowMs = m_context.kubernetes.nowMs();
    const kube::Mutation record = [nowMs](QJsonObject &system) {
        if (History stored = historyOf(system); !stored.isMigrated()) {
            stored.migratedAtMs = nowMs;
            recordMigration(system, stored);
        }
        return Result<void>();
    };
    const QString anyUid;
    QD_CO_TRY(co_await m_context.kubernetes.api.mutate(kube::systemNamespaceKey(), anyUid, record));
    m_context.agent.events.record(
        {.kind = "cluster.migrated",
         .subject = "cluster",
         .message = "Migrated the cluster to release " + thisRelease().toString()});
    co_return {};
}

Task<> Service::confineNetwork(QString ns)
{
    using namespace kube::confined;
    const kube::Mutation label = [](QJsonObject &json) {
        if (!kube::objectAt(json, "metadata.labels").contains(kNetworkLabel))
            kube::setEntry(json, "metadata.labels", kNetworkLabel, kConfinedNetwork);
        return Result<void>();
    };
    const kube::Key key{kube::Kind::Namespace, {}, ns};
    const QString anyUid;
    QD_CO_TRY(co_await m_context.kubernetes.api.mutate(key, anyUid, label));
    co_return {};
}

Task<> Service::enableEncryption()
{
    control::LocalRows<EncryptionStatus> status(m_context.agent.methods, api::kEncryption);
    QD_CO_TRY(co_await status.refresh());
    const QString current = status.rows().value(m_context.agent.machineId).state;
    if (current != u"on" && current != u"off")
        co_return fail(code::conflict, "The state of encryption is " + current);

    const QCborMap none;
    if (current == u"off")
        QD_CO_TRY(co_await node::callOwnAgent(m_context.config, api::kEncryptionEnable.name, none));
    m_isEncrypted = true;
    co_return {};
}

QList<HealthProblem> Service::problems() const
{
    if (!m_controller.isActive())
        return {};
    QList<HealthProblem> found = m_network.problems();
    for (const Finding &finding : m_findings) {
        found << health::problemOf(
            "upgrade.undecided", HealthProblem::Severity::Warning, {finding.id(), finding.object},
            finding.effect);
        found.last().remedy =
            finding.remedy + ". Or run qdctl cluster upgrade accept " + finding.id();
    }
    return found;
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.agent.isWorker ? nullptr : std::make_unique<Service>(context);
}

} // namespace qd::upgrade
