// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/past_revisions.h"

#include "agent/containers/images/image_service.h"
#include "agent/kube/core/application_records.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kinds/workloads.h"
#include "agent/operations/trash/engine/applications.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/planning/history.h"

namespace qd::deployments {
namespace {

using deploy::Revision;

const QString kPastRoot = operations::kSecretRoot + QStringLiteral("/deployments/revisions");
constexpr api::RecordFormat kPastFormat{"a past revision", 1, 4 << 20};
constexpr qsizetype kMaxListedRevisions = 100;
constexpr qsizetype kMaxListedBytes = 24 << 20;

struct StoredRevision {
    QString secret; ///< in JSON
    QD_FIELDS(secret)
};

Result<QJsonObject> secretIn(const QByteArray &value)
{
    QD_TRY_ASSIGN(stored, kPastFormat.decode<StoredRevision>(value));
    return kube::parseJsonObject(stored->secret.toUtf8());
}

/// Its times and its workloads. A damaged one has no workloads, and so is not kept.
Revision outlineOf(const QJsonObject &secret)
{
    Revision outline = deploy::revisionIn(QJsonObject{{"metadata", secret[u"metadata"]}}, {}, {});
    for (const QJsonObject &object :
         deploy::decodeRevision(secret).value_or(Revision()).application.objects) {
        if (!deploy::podOf(object).isEmpty())
            outline.application.objects += object;
    }
    return outline;
}

/// The kept states of data in one namespace.
struct DataStates {
    QList<std::pair<qint64, QStringList>> backups; ///< the time and the claims of each
    QStringList fenced;                            ///< the IDs of the restores that have left them
};

QHash<QString, DataStates>
statesByNamespace(const kube::State &state, const backup::Catalog &backups)
{
    QHash<QString, DataStates> all;
    for (const backup::StoredRow &row : backups.rows()) {
        QHash<QString, QStringList> claims;
        for (const QString &claim : row.claims)
            claims[claim.section(u'/', 0, 0)] += claim.section(u'/', 1);
        for (const auto &[ns, names] : claims.asKeyValueRange())
            all[ns].backups.append({row.manifest.createdMs, names});
    }
    for (const auto &[key, volume] : state.all(kube::kinds::kVolume)) {
        for (const kube::kinds::OldCopy &old : kube::kinds::VolumePlace::of(volume->json).old)
            all[kube::kinds::claimKeyOf(*volume).ns].fenced += old.replacement;
    }
    return all;
}

/// The IDs of those that have written one of the states. Pure.
QSet<QString> writersOf(const DataStates &states, const QList<Revision> &history)
{
    QSet<QString> ids;
    for (const auto &[timeMs, claims] : states.backups) {
        const Revision writer = deploy::revisionAt(history, timeMs);
        for (const QJsonObject &workload : writer.application.objects) {
            if (std::ranges::any_of(claims, std::bind_front(deploy::usesClaim, workload)))
                ids += writer.id();
        }
    }
    for (const Revision &each : history) {
        for (const QString &restore : states.fenced) {
            if (!kube::annotationOf(each.record, deploy::kReplacedPrefix + restore).isEmpty())
                ids += each.id();
        }
    }
    return ids;
}

QList<kube::Kind> kindsWithPods()
{
    using kube::Kind;
    return {Kind::Deployment, Kind::DaemonSet,           Kind::Job,
            Kind::Pod,        kube::kinds::kStatefulSet, kube::kinds::kCronJob};
}

/// See ImageService::setDeployedDigests(). A workload in the trash must be able to start again.
Task<QSet<QString>> deployedDigests(kube::Context kubernetes, const trash::Catalog *trash)
{
    QD_CO_TRY(co_await kubernetes.cache.sync());
    QD_CO_TRY(co_await trash->objects.sync());
    QSet<QString> digests;
    const auto add = [&digests](const kube::ObjectPtr &workload) {
        for (const QJsonValue pin : kube::imagePinsOf(deploy::podOf(workload->json)))
            digests += pin.toString().section(u' ', 0, 0);
    };

    const QList<kube::Kind> kinds = kindsWithPods();
    for (const kube::Kind kind : kinds) {
        for (const auto &[key, workload] : kubernetes.state().all(kind))
            add(workload);
    }
    for (const trash::Deleted &each : trash->objects.all()) {
        if (!kinds.contains(each.key.kind))
            continue;
        if (const auto workload = trash->load(each.uid)) // otherwise it has just expired
            add(*workload);
    }
    co_return digests;
}

/// Whether the application is deployed or has data, or a workload of any other names the image.
bool needsBuild(
    const kube::State &state, const QString &ns, const QString &name, const QString &image)
{
    using kube::Kind;
    const auto isOwn = [&name](const kube::ObjectPtr &claim) {
        return claim->labels.value("app.kubernetes.io/instance") == name;
    };
    if (!kube::revisionSecretsOf(state, ns, name).isEmpty() ||
        state.find({Kind::Secret, ns, deploy::keptRecordName(name)}) ||
        std::ranges::any_of(state.inNamespace(kube::kinds::kClaim, ns), isOwn))
        return true;
    for (const Kind kind : kindsWithPods()) {
        for (const auto &[key, workload] : state.all(kind)) {
            if (kube::toCompactJson(workload->json).contains(image.toUtf8()))
                return true;
        }
    }
    return false;
}

} // namespace

PastRevisions::PastRevisions(
    const operations::Context &context, const trash::Catalog &trash, const backup::Catalog &backups)
    : m_context(context)
    , m_trash(trash)
    , m_backups(backups)
    , m_kept(
          context.agent.store, kPastRoot,
          [](const store::Node &node) -> Result<Kept> {
              QD_TRY_ASSIGN(secret, secretIn(node.value));
              return Kept{outlineOf(*secret), bool(node.ttl)};
          })
    , m_controller(
          context.runtime,
          {.name = "past revisions",
           .scope = operations::Scope::LeaderWithPods,
           .records = backups.records() << &trash.objects << &trash.items << &m_kept,
           .delayMs = 200,
           .step = std::bind_front(&PastRevisions::decide, this)})
{
    if (m_context.images == nullptr)
        return;
    m_context.images->setObsoleteFilter(std::bind_front(&PastRevisions::obsoleteBuilds, this));
    m_context.images->setDeployedDigests(
        std::bind_front(deployedDigests, m_context.kubernetes, &m_trash));
}

PastRevisions::~PastRevisions()
{
    if (m_context.images == nullptr)
        return;
    m_context.images->setObsoleteFilter({});
    m_context.images->setDeployedDigests({});
}

Task<QStringList> PastRevisions::obsoleteBuilds(QList<api::ImportedImage> images) const
{
    // A recent build may still await its first deployment.
    const qint64 recent = m_context.agent.clock.wallUs() / 1'000'000 - trash::kRetentionSeconds;
    images.removeIf([recent](const api::ImportedImage &each) {
        return each.createdSeconds > recent ||
               !matchesWhole(each.name, R"(quarterdeck\.invalid(/[^/]+){3}:\d+-\w+)");
    });
    QStringList names;
    if (images.isEmpty())
        co_return names;
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY(co_await m_trash.objects.sync());
    QD_CO_TRY(co_await m_kept.sync());
    for (const api::ImportedImage &each : std::as_const(images)) {
        const QString ns = each.name.section(u'/', 1, 1);
        const QString name = each.name.section(u'/', 2, 2);
        if (!needsBuild(m_context.kubernetes.state(), ns, name, each.name) &&
            of(ns, name).isEmpty())
            names += each.name;
    }
    co_return names;
}

QList<QJsonObject> PastRevisions::of(const QString &ns, const QString &name) const
{
    const QString key = ns + u'/' + name;
    QList<trash::Deleted> deleted = m_trash.objects.all().values();
    deleted.removeIf([&key](const trash::Deleted &each) {
        return each.application != key || trash::revisionNumberOf(each) == 0;
    });
    std::ranges::sort(deleted, std::greater(), &trash::Deleted::deletedMs);

    QStringList names = m_kept.all().keys();
    names.removeIf([&key](const QString &each) { return !each.startsWith(key + u'/'); });
    for (const trash::Deleted &each : deleted.mid(0, kMaxListedRevisions))
        names += key + u'/' + each.uid;
    names.removeDuplicates();

    QList<QJsonObject> secrets;
    qsizetype bytes = 0;
    for (qsizetype i = 0; i < names.size() && bytes < kMaxListedBytes; ++i) {
        if (const auto secret = load(names[i])) { // otherwise it has just expired
            bytes += kube::stringAt(*secret, "data.release").size();
            secrets += *secret;
        }
    }
    return secrets;
}

Result<QJsonObject> PastRevisions::load(const QString &name) const
{
    if (const auto deleted = m_trash.load(name.section(u'/', 2)))
        return QJsonObject((*deleted)->json);
    QD_TRY_ASSIGN(stored, m_context.agent.store.getLocal({m_kept.keyOf(name)}));
    return secretIn(stored->node.value);
}

Task<> PastRevisions::store(QString name, qint64 ttl)
{
    QD_CO_TRY_ASSIGN(secret, load(name));
    const StoredRevision record{QString::fromUtf8(kube::toCompactJson(*secret))};
    const auto request = store::putRequest(m_kept.keyOf(name), kPastFormat.encode(record), ttl);
    co_return co_await operations::commit(m_context.agent.store, request);
}

void PastRevisions::decide(operations::Step &step)
{
    const kube::State &state = m_context.kubernetes.state();
    const QHash<QString, DataStates> states = statesByNamespace(state, m_backups);
    QMap<QString, QMap<QString, Revision>> past; // by application, and then by name
    for (const auto &[name, kept] : m_kept.all().asKeyValueRange())
        past[name.section(u'/', 0, 1)].insert(name, kept.outline);
    const QHash<QString, Revision> known = std::exchange(m_outlines, {});
    for (const trash::Deleted &record : m_trash.objects.all()) {
        if (!states.contains(record.key.ns) || trash::revisionNumberOf(record) == 0)
            continue;
        const QString name = record.application + u'/' + record.uid;
        m_outlines[name] =
            known.contains(name) ? known[name] : outlineOf(load(name).value_or(QJsonObject()));
        past[record.application].insert(name, m_outlines[name]);
    }

    for (const auto &[key, revisions] : past.asKeyValueRange()) {
        const QString ns = key.section(u'/', 0, 0);
        QList<Revision> history; // the live ones need no workloads, because they are not copied
        for (const kube::ObjectPtr &secret :
             kube::revisionSecretsOf(state, ns, key.section(u'/', 1)))
            history += deploy::revisionIn(secret->json, {}, {});
        const QSet<QString> writers = writersOf(states.value(ns), history + revisions.values());
        for (const auto &[name, revision] : revisions.asKeyValueRange()) {
            const auto kept = m_kept.all().constFind(name);
            const bool isLasting = kept != m_kept.all().cend() && !kept->isExpiring;
            // It expires only later, because the backups return when their target is set again.
            if (writers.contains(revision.id()) != isLasting)
                step.act(name, store(name, isLasting ? trash::kRetentionSeconds : 0));
        }
    }
}

} // namespace qd::deployments
