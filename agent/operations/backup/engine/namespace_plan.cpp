// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/namespace_plan.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/storage.h"
#include "agent/operations/backup/engine/destinations.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_source.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "shared/base/string_utils.h"

#include <QUuid>

namespace qd::backup {
namespace {

/// Empty unless the object is a pod or creates pods.
QJsonObject podSpecIn(const kube::Object &object)
{
    if (object.key.kind == kube::Kind::Pod)
        return kube::objectAt(object.json, "spec");
    const QJsonObject job = kube::objectAt(object.json, "spec.jobTemplate");
    return kube::objectAt(job.isEmpty() ? object.json : job, "spec.template.spec");
}

/// Without the Namespace itself.
std::vector<kube::ObjectPtr> selectObjects(const kube::State &saved, const Scope &scope)
{
    std::vector<kube::ObjectPtr> selected;
    std::vector<kube::ObjectPtr> otherClaims;
    for (const kube::Resource &resource : kube::resources()) {
        for (const kube::ObjectPtr &object : saved.inNamespace(resource.kind, scope.ns)) {
            const bool isClaim = resource.kind == kube::kinds::kClaim;
            if (!scope.claim.isEmpty() && !(isClaim && object->key.name == scope.claim))
                continue;
            if (scope.application.isEmpty() ||
                saved_objects::applicationOf(*object) == scope.ns + u'/' + scope.application)
                selected.push_back(object);
            else if (isClaim)
                otherClaims.push_back(object);
        }
    }
    for (const kube::ObjectPtr &claim : otherClaims) {
        if (std::ranges::any_of(selected, [&](const kube::ObjectPtr &each) {
                return usesClaim(*each, claim->key.name);
            }))
            selected.push_back(claim);
    }
    return selected;
}

bool writesOutsideClaims(const kube::Object &workload)
{
    const QJsonObject spec = podSpecIn(workload);
    QStringList written;
    for (const QJsonObject &container :
         kube::objectsAt(spec, "containers") + kube::objectsAt(spec, "initContainers")) {
        for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
            if (!kube::boolAt(mount, "readOnly"))
                written.append(kube::stringAt(mount, "name"));
        }
    }
    return std::ranges::any_of(kube::objectsAt(spec, "volumes"), [&](const QJsonObject &volume) {
        return (volume.contains(u"hostPath") || volume.contains(u"nfs") ||
                (volume.contains(u"csi") && !kube::boolAt(volume, "csi.readOnly"))) &&
               written.contains(kube::stringAt(volume, "name"));
    });
}

/// A volume that is reserved for the claim, without the saved one's copies and moves.
kube::ObjectPtr successorOf(
    const kube::Object &volume, const QString &name, const kube::Key &claim,
    const SavedVolume &source)
{
    QJsonObject json{{"spec", kube::valueAt(volume.json, "spec")}};
    kube::setAt(json, "metadata.name", name);
    kube::setAt(json, "metadata.labels", kube::valueAt(volume.json, "metadata.labels"));
    kube::setEntry(json, "metadata.annotations", kSnapshotAnnotation, source.data.snapshot);
    kube::setAt(json, "spec.claimRef", QJsonObject{{"namespace", claim.ns}, {"name", claim.name}});
    kube::setAt(json, "spec.csi.volumeHandle", name);
    kube::setAt(
        json, "spec.csi.volumeAttributes",
        QJsonObject{{"node", kube::kinds::managingNodeOf(volume)}});
    return kube::makeObject(kube::kinds::kVolume, json, 0);
}

class NamespacePlanner {
public:
    explicit NamespacePlanner(const NamespaceInput &input)
        : m_input(input)
        , m_scope(input.scope)
    {
    }

    Result<NamespacePlan> run()
    {
        const kube::ObjectPtr target = m_input.live.find({kube::Kind::Namespace, {}, m_scope.into});
        if (target && target->deleting)
            return fail(
                code::conflict, "The namespace " + m_scope.into + " is still being deleted");
        if (const auto saved = m_input.saved.find({kube::Kind::Namespace, {}, m_scope.ns}))
            m_plan.objects.push_back(saved);
        for (const kube::ObjectPtr &object : selectObjects(m_input.saved, m_scope))
            QD_TRY(add(object));
        for (const kube::ObjectPtr &pod : m_input.saved.inNamespace(kube::Kind::Pod, m_scope.ns)) {
            m_plan.pods.append(schedulingPartOf(pod->json));
            kube::setAt(m_plan.pods.last(), "metadata.namespace", m_scope.into);
        }
        if (m_scope.application.isEmpty() && m_scope.claim.isEmpty())
            noteClaimsOfOtherBackups();
        return m_plan;
    }

private:
    bool isCopy() const { return m_scope.into != m_scope.ns; }
    kube::ObjectPtr liveVolume(const QString &name) const
    {
        return m_input.live.find({kube::kinds::kVolume, {}, name});
    }
    void skip(const kube::Key &key, const QString &why)
    {
        m_plan.skipped.append(saved_objects::describe(key) + u' ' + why);
    }

    /// Adds a cluster-wide object if it is missing.
    void provide(const kube::Key &key)
    {
        const kube::ObjectPtr saved = m_input.saved.find(key);
        if (saved && !m_input.live.find(key) && std::ranges::count(m_plan.objects, saved) == 0)
            m_plan.objects.push_back(saved);
    }

    Result<void> add(kube::ObjectPtr object)
    {
        if (object->key.kind == kube::kinds::kClaim) {
            if (kube::kinds::isEphemeralClaim(*object))
                return {};
            QD_TRY_ASSIGN(volumeName, volumeFor(*object));
            QJsonObject json = object->json;
            if (!volumeName->isEmpty())
                kube::setAt(json, "spec.volumeName", *volumeName);
            object = kube::makeObject(kube::kinds::kClaim, json, 0);
        }
        provide({kube::kinds::kDefinition, {}, kube::resourceOf(object->key.kind).qualifiedName()});
        if (isCopy() && saved_objects::isRestorable(*object) && writesOutsideClaims(*object))
            skip(
                object->key,
                "is skipped: it would write to the original's hostPath, NFS or CSI volume");
        else
            m_plan.objects.push_back(object);
        return {};
    }

    /// The name that the claim binds to, so that it never gets an empty volume. Empty: as saved.
    Result<QString> volumeFor(const kube::Object &claim)
    {
        const kube::Key key{kube::kinds::kClaim, m_scope.into, claim.key.name};
        const kube::ObjectPtr volume = kube::kinds::boundVolumeOf(m_input.saved, claim);
        const SavedVolume *const source =
            volume ? m_input.manifest.findVolume(volume->key.name) : nullptr;
        const kube::ObjectPtr existing = m_input.live.find(key);
        if (existing && existing->deleting)
            return fail(code::conflict, "The claim " + key.name + " is still being deleted");
        if (const kube::ObjectPtr present = presentVolume(key, existing)) {
            if (source &&
                kube::annotationOf(present->json, kSnapshotAnnotation) != source->data.snapshot)
                skip(key, "keeps its present data; to replace that, use `qdctl volume restore`");
            return present->key.name;
        }
        const auto others = lastBackupsOf(
            m_input.contents, m_input.manifest.series, {m_scope.ns + u'/' + key.name});
        if (!m_input.isChosen && others.size() > (source ? 1 : 0))
            return fail(
                code::conflict,
                "The claim " + key.name +
                    (source ? " has had several volumes" : " has no data in the newest backup") +
                    ". Choose a backup; the oldest is first: " + choicesText(others));
        if (source && !m_input.isChosen)
            QD_TRY(requireConsistent(m_input.manifest.id, source->data.flaw));
        if (!volume || (!source && !isCopy() && reuse(*volume, key)))
            return QString();
        QString name = existing ? kube::stringAt(existing->json, "spec.volumeName") : QString();
        if (liveVolume(name))
            return fail(code::conflict, "The claim " + key.name + " waits for the volume " + name);
        if (name.isEmpty())
            name = nameFor(*volume);
        if (source)
            m_plan.volumes.append({*source, successorOf(*volume, name, key, *source)});
        else
            skip(key, "has no data in this backup, so its pods wait");
        return name;
    }

    /// The one that is bound to the claim or reserved for it; null if there is none.
    kube::ObjectPtr presentVolume(const kube::Key &key, const kube::ObjectPtr &claim) const
    {
        for (const auto &entry : m_input.live.all(kube::kinds::kVolume)) {
            const QString uid = kube::stringAt(entry.second->json, "spec.claimRef.uid");
            if (kube::kinds::claimKeyOf(*entry.second) == key &&
                (uid.isEmpty() || (claim && uid == claim->uid)))
                return entry.second;
        }
        return nullptr;
    }

    /// Whether the data of a volume that is not in the backup has outlived its claim.
    bool reuse(const kube::Object &saved, const kube::Key &claim)
    {
        const kube::ObjectPtr live = liveVolume(saved.key.name);
        if (!live && kube::kinds::managingNodeOf(saved).isEmpty())
            provide(saved.key);
        else if (
            live && kube::kinds::claimKeyOf(*live) == claim &&
            kube::stringAt(live->json, "spec.persistentVolumeReclaimPolicy") == u"Retain")
            m_plan.released.push_back(live);
        else
            return false;
        const char *const how =
            !live && kube::kinds::CsiVolumeId::of(saved)
                ? " with the policy Retain, unless the CSI driver has deleted it"
                : " as it is";
        skip(claim, "has no data in this backup; it gets its volume " + saved.key.name + how);
        return true;
    }

    /// With its old name, a volume continues its series of backups.
    QString nameFor(const kube::Object &saved)
    {
        const kube::ObjectPtr live = liveVolume(saved.key.name);
        if (!isCopy() && !live)
            return saved.key.name;
        if (!isCopy())
            skip(saved.key, "still exists and may have newer data; the claim gets a new volume");
        return "pvc-" + QUuid::createUuidV5(QUuid(), m_input.newId + saved.uid)
                            .toString(QUuid::WithoutBraces);
    }

    void noteClaimsOfOtherBackups()
    {
        QMap<QString, QString> lastIds;
        for (const Manifest &manifest : m_input.contents.backups) {
            for (const SavedVolume &volume : manifest.volumes) {
                if (manifest.series == m_input.manifest.series &&
                    volume.claim.startsWith(m_scope.ns + u'/'))
                    lastIds.insert(volume.claim.section(u'/', 1), manifest.id);
            }
        }
        for (auto each = lastIds.cbegin(); each != lastIds.cend(); ++each) {
            const kube::Key key{kube::kinds::kClaim, m_scope.ns, each.key()};
            if (!m_input.saved.find(key) && !m_input.live.find(key))
                skip(key, "is not in this backup, but in " + *each);
        }
    }

    const NamespaceInput &m_input;
    const Scope &m_scope;
    NamespacePlan m_plan;
};

} // namespace

bool usesClaim(const kube::Object &workload, const QString &claim)
{
    for (const QJsonObject &each : kube::objectsAt(workload.json, "spec.volumeClaimTemplates")) {
        const QString prefix =
            kube::stringAt(each, "metadata.name") + u'-' + workload.key.name + u'-';
        if (claim.startsWith(prefix) && matchesWhole(claim.mid(prefix.size()), "[0-9]+"))
            return true;
    }
    return std::ranges::any_of(
        kube::objectsAt(podSpecIn(workload), "volumes"), [&](const QJsonObject &volume) {
            return kube::stringAt(volume, "persistentVolumeClaim.claimName") == claim;
        });
}

bool hasScope(const kube::State &saved, const Scope &scope)
{
    return std::ranges::any_of(selectObjects(saved, scope), [&](const kube::ObjectPtr &each) {
        const bool mayBeLeft =
            each->key.kind == kube::kinds::kClaim || each->key.kind == kube::Kind::Secret;
        return scope.application.isEmpty() || (saved_objects::isRestorable(*each) && !mayBeLeft) ||
               saved_objects::isRevision(*each);
    });
}

Result<NamespacePlan> planNamespaceRestore(const NamespaceInput &input)
{
    return NamespacePlanner(input).run();
}

} // namespace qd::backup
