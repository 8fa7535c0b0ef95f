// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/drill_plan.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/replication.h"
#include "agent/kube/kinds/workloads.h"
#include "agent/operations/backup/engine/drill_pod.h"
#include "agent/operations/backup/engine/namespace_plan.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "shared/formats/kube/application.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/pod.h"

namespace qd::backup {
namespace {

constexpr qsizetype kMaxDrillNotes = 30;
constexpr int kLowestPriority = std::numeric_limits<int>::min();

QList<kube::Kind> drillWorkloadKinds()
{
    using enum kube::Kind;
    return {Deployment, kube::kinds::kStatefulSet, DaemonSet,
            ReplicaSet, ReplicationController,     Job,
            Pod};
}

std::string podPathOf(const kube::Object &workload, const char *field)
{
    return (workload.key.kind == kube::Kind::Pod ? "" : "spec.template.") + std::string(field);
}

/// By the rules of docs/reference/applications.md.
bool belongsTo(const kube::Object &object, const QString &name)
{
    const QString marked = saved_objects::applicationOf(object);
    const QString unmarked = object.key.ns + u'/' + object.labels.value("app", object.key.name);
    return !name.contains(u'/') || name == (marked.isEmpty() ? unmarked : marked);
}

/// Only the names and ports within the cluster: no node port, load balancer or outside address.
QJsonObject internalService(QJsonObject service)
{
    QJsonObject spec;
    for (const char *field : {"selector", "ports", "clusterIP", "publishNotReadyAddresses"})
        kube::setAt(spec, field, kube::valueAt(kube::objectAt(service, "spec"), field));
    if (kube::stringAt(service, "spec.type") == u"ExternalName")
        spec = {
            {"type", "ExternalName"},
            {"externalName", kube::stringAt(service, "spec.externalName")}};
    QJsonObject names;
    for (const char *key : {kube::composepod::kAddressOf, "quarterdeck/dns-aliases"}) {
        if (const QString value = kube::annotationOf(service, key); !value.isEmpty())
            names.insert(QLatin1String(key), value);
    }
    kube::setAt(service, "metadata.annotations", names);
    kube::setAt(service, "spec", spec);
    return saved_objects::withoutAllocations(service, false);
}

class DrillPlanner {
public:
    explicit DrillPlanner(const DrillInput &input)
        : m_input(input)
        , m_original(input.name.section(u'/', 0, 0))
        , m_workloads(drillWorkloads(input.saved, input.name))
        , m_included(chosenVolumes(input.saved, input.volumes))
    {
    }

    Result<DrillPlan> run()
    {
        const kube::ObjectPtr ns = m_input.saved.find({kube::Kind::Namespace, {}, m_original});
        if (!ns || m_workloads.empty())
            return lacks("workloads of " + m_input.name);
        addNamespace(*ns);
        const QJsonObject metadata{{"name", m_input.ns}, {"uid", m_input.ns}};
        add(priorityClassKind(), {{"apiVersion", "scheduling.k8s.io/v1"},
                                  {"kind", "PriorityClass"},
                                  {"metadata", metadata},
                                  {"value", kLowestPriority},
                                  {"preemptionPolicy", "Never"}});
        // All of the namespace's: an application often uses some that it has not labelled.
        using enum kube::Kind;
        for (const kube::Kind kind : {ServiceAccount, ConfigMap, Secret, Service}) {
            for (const kube::ObjectPtr &object : m_input.saved.inNamespace(kind, m_original))
                add(kind, kind == Service ? internalService(object->json) : object->json);
        }
        for (const auto &claim : m_input.saved.inNamespace(kube::kinds::kClaim, m_original)) {
            if (isNeeded(*claim))
                QD_TRY(addClaim(*claim));
        }
        if (!m_plan.volumes.isEmpty() &&
            std::ranges::none_of(
                m_plan.volumes, [](const DrillVolume &each) { return each.source.has_value(); }))
            return lacks("data of any volume of " + m_input.name);
        for (const kube::ObjectPtr &workload : m_workloads)
            addWorkload(*workload);
        noteOmissions();
        return m_plan;
    }

private:
    tl::unexpected<Error> lacks(const QString &what) const
    {
        return fail(code::notFound, "The backup " + m_input.manifest.id + " has no " + what);
    }

    void add(kube::Kind kind, const QJsonObject &json)
    {
        m_plan.objects.push_back(kube::makeObject(kind, json, 0));
    }

    void note(const kube::Key &key, const QString &text)
    {
        if (m_plan.notes.size() < kMaxDrillNotes)
            m_plan.notes.append(saved_objects::describe(key) + u' ' + text);
        else
            m_plan.notes.last() = "and more";
    }

    /// Other labels could make policies, webhooks or operators take the copy for the original.
    void addNamespace(const kube::Object &saved)
    {
        QJsonObject labels{{kube::drill::kOriginalLabel, m_original}};
        for (const auto &[key, value] : saved.labels.asKeyValueRange()) {
            if (key.startsWith(u"pod-security.kubernetes.io/"))
                labels.insert(key, value);
        }
        const QJsonObject metadata{{"name", m_original}, {"uid", saved.uid}, {"labels", labels}};
        add(kube::Kind::Namespace,
            {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", metadata}});
    }

    bool isNeeded(const kube::Object &claim) const
    {
        const auto isUser = [&claim](const kube::ObjectPtr &workload) {
            const QJsonObject pod = kube::objectAt(workload->json, "spec.template");
            return usesClaim(*workload, claim.key.name) ||
                   claim.key.name.startsWith(kube::composepod::ownClaimPrefix(pod));
        };
        return !kube::kinds::isEphemeralClaim(claim) &&
               (belongsTo(claim, m_input.name) || std::ranges::any_of(m_workloads, isUser));
    }

    /// Whatever the original's class, the copy is one directory that is reserved for the claim.
    Result<void> addClaim(const kube::Object &saved)
    {
        const kube::ObjectPtr bound = kube::kinds::boundVolumeOf(m_input.saved, saved);
        const SavedVolume *const source =
            bound ? m_input.manifest.findVolume(bound->key.name) : nullptr;
        if (!source && std::ranges::count(m_included, bound) > 0)
            return lacks("data of the volume " + m_original + u'/' + saved.key.name);
        if (!source)
            note(saved.key, "started empty: backups do not include its data");

        const QString name = m_input.ns + u'-' + QString::number(m_plan.volumes.size());
        QJsonObject spec{{"storageClassName", "local-path"}};
        kube::setAt(spec, "accessModes", kube::valueAt(saved.json, "spec.accessModes"));
        QJsonObject volume{{"spec", spec}};
        kube::setAt(volume, "metadata.name", name);
        kube::setAt(volume, "spec.capacity", kube::valueAt(saved.json, "spec.resources.requests"));
        kube::setAt(
            volume, "spec.claimRef",
            QJsonObject{{"namespace", m_input.ns}, {"name", saved.key.name}});
        kube::setAt(
            volume, "spec.csi",
            QJsonObject{{"driver", kube::kinds::kLocalDriver}, {"volumeHandle", name}});
        // The drill erases the directory itself. With Delete, it would go to the trash.
        kube::setAt(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
        m_plan.volumes.append({volume, source ? std::optional(*source) : std::nullopt});

        QJsonObject claim = saved.json;
        kube::setAt(claim, "spec", spec);
        kube::setAt(claim, "spec.resources", kube::valueAt(saved.json, "spec.resources"));
        kube::setAt(claim, "spec.volumeName", name);
        kube::setAt(
            claim, "metadata.annotations",
            QJsonObject{{kube::kinds::kReplicatedMark, "false"}, {"quarterdeck/pinned", "true"}});
        add(kube::kinds::kClaim, claim);
        return {};
    }

    void addWorkload(const kube::Object &saved)
    {
        QJsonObject json = saved.json;
        const std::string path = podPathOf(saved, "spec");
        const ConfinedPod pod = confinePod(kube::objectAt(json, path));
        kube::setAt(json, path, pod.spec);
        kube::setAt(json, path + ".priorityClassName", m_input.ns);
        if (!pod.removed.isEmpty())
            note(saved.key, "ran without " + pod.removed.join(", "));
        kube::setEntry(
            json, "metadata.annotations", applications::kWatchAnnotation, QJsonValue::Undefined);
        // A replica that has no saved claim must not get a volume from a driver, or a released one.
        QJsonArray templates;
        for (QJsonObject claim : kube::objectsAt(json, "spec.volumeClaimTemplates")) {
            kube::removeAt(claim, "metadata.annotations");
            for (const char *field :
                 {"spec.volumeName", "spec.selector", "spec.dataSource", "spec.dataSourceRef"})
                kube::removeAt(claim, field);
            kube::setAt(claim, "spec.storageClassName", "local-path");
            templates.append(claim);
        }
        if (!templates.isEmpty())
            kube::setAt(json, "spec.volumeClaimTemplates", templates);
        add(saved.key.kind, json);
    }

    /// An operator would act on a custom resource from outside the copy.
    void noteOmissions()
    {
        for (const kube::Resource &resource : kube::resources()) {
            if (!resource.has(kube::Resource::Custom) && resource.kind != kube::kinds::kCronJob)
                continue;
            for (const auto &object : m_input.saved.inNamespace(resource.kind, m_original)) {
                if (belongsTo(*object, m_input.name))
                    note(object->key, "was not started");
            }
        }
    }

    const DrillInput &m_input;
    const QString m_original;
    const std::vector<kube::ObjectPtr> m_workloads;
    const std::vector<kube::ObjectPtr> m_included;
    DrillPlan m_plan;
};

void collectPods(const kube::State &state, const kube::Object &object, QList<QJsonObject> &pods)
{
    if (object.key.kind == kube::Kind::Pod)
        return pods.append(object.json);
    for (const kube::ObjectPtr &child : state.dependentsOf(object.uid)) {
        if (child->key.kind == kube::Kind::Pod || (child->key.kind == kube::Kind::ReplicaSet &&
                                                   object.key.kind == kube::Kind::Deployment))
            collectPods(state, *child, pods);
    }
}

} // namespace

std::vector<kube::ObjectPtr> drillWorkloads(const kube::State &state, const QString &name)
{
    std::vector<kube::ObjectPtr> workloads;
    for (const kube::Kind kind : drillWorkloadKinds()) {
        for (const kube::ObjectPtr &object : state.inNamespace(kind, name.section(u'/', 0, 0))) {
            if (saved_objects::isRestorable(*object) && !object->deleting &&
                belongsTo(*object, name))
                workloads.push_back(object);
        }
    }
    return workloads;
}

kube::Kind priorityClassKind()
{
    return std::ranges::find(kube::resources(), QString("PriorityClass"), &kube::Resource::kindName)
        ->kind;
}

qint64 memoryOf(const kube::State &state, const QString &name, const QList<NodeUsage> &usage)
{
    QHash<QString, qint64> used;
    for (const NodeUsage &node : usage) {
        for (const WorkloadUsage &each : node.workloads)
            used.insert(each.kind + u'/' + each.name, each.memoryBytes);
    }
    QList<QJsonObject> pods;
    for (const kube::ObjectPtr &workload : drillWorkloads(state, name))
        collectPods(state, *workload, pods);
    const QString prefix = "pod/" + name.section(u'/', 0, 0) + u'/';
    qint64 bytes = 0;
    for (const QJsonObject &pod : std::as_const(pods))
        bytes += std::max(
            kube::podRequests(pod).memoryBytes,
            used.value(prefix + kube::stringAt(pod, "metadata.name")));
    return bytes;
}

Result<DrillPlan> planDrill(const DrillInput &input)
{
    return DrillPlanner(input).run();
}

void pinDrill(DrillPlan &plan, const QString &node)
{
    const QJsonObject field{
        {"key", "metadata.name"}, {"operator", "In"}, {"values", QJsonArray{node}}};
    for (kube::ObjectPtr &object : plan.objects) {
        if (!drillWorkloadKinds().contains(object->key.kind))
            continue;
        QJsonObject json = object->json;
        kube::setAt(
            json,
            podPathOf(*object, "spec.affinity.nodeAffinity.") +
                "requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms",
            QJsonArray{QJsonObject{{"matchFields", QJsonArray{field}}}});
        object = kube::makeObject(object->key.kind, json, 0);
    }
}

QList<deploy::Observation> observeDrill(const kube::State &state, const QString &ns)
{
    QList<deploy::Observation> seen;
    for (const kube::Kind kind : drillWorkloadKinds()) {
        for (const kube::ObjectPtr &workload : state.inNamespace(kind, ns)) {
            if (!workload->controllerUid.isEmpty())
                continue;
            QList<QJsonObject> pods;
            collectPods(state, *workload, pods);
            seen.append(deploy::observe(workload->json, pods));
        }
    }
    return seen;
}

} // namespace qd::backup
