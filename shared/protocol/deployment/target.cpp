// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/target.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/patch_type.h"
#include "shared/formats/kube/status.h"

#include <QSet>

namespace qd::deploy {

using kube::hasReason;
using kube::stringAt;

QJsonObject referenceTo(const QJsonObject &object)
{
    QJsonObject reference;
    for (const char *path :
         {"apiVersion", "kind", "metadata.namespace", "metadata.name", "metadata.uid"})
        kube::setAt(reference, path, kube::valueAt(object, path));
    return reference;
}

QJsonObject referenceTo(const QString &kind, const QString &ns, const QString &name)
{
    static const kube::StringMap groups{
        {"Deployment", "apps/v1"},
        {"ReplicaSet", "apps/v1"},
        {"Job", "batch/v1"},
        {"NetworkPolicy", "networking.k8s.io/v1"}};
    const QJsonObject metadata{{"namespace", ns}, {"name", name}};
    return {{"apiVersion", groups.value(kind, "v1")}, {"kind", kind}, {"metadata", metadata}};
}

Task<DataCopy> Target::backUp(QStringList)
{
    co_return fail(code::unsupported, "This cluster cannot back up or restore in a deployment");
}

Task<> Target::checkData(DataPoint)
{
    co_return fail(code::unsupported, "This cluster cannot restore in a deployment");
}

Task<DataCopy> Target::restore(DataPoint, QString)
{
    return Target::backUp({});
}

Task<DatabaseUpgrade> Target::checkDatabase(DatabaseNeed need)
{
    if (need.options.loadsDump)
        co_return fail(kNoCopy, "the cluster cannot run this command itself");
    if (need.options.upgradesDatabase) {
        auto refusal = switchToUpgraded({}, {}, {});
        QD_CO_TRY(co_await refusal);
    }
    co_return DatabaseUpgrade();
}

Task<> Target::switchToUpgraded(DatabaseUpgrade, QString, QString)
{
    co_return fail(
        code::unsupported, "Only a deployment that the cluster runs can upgrade a database");
}

Task<> Target::runHelm(bool)
{
    co_return fail(code::unsupported, "Only a client runs helm");
}

Task<> Target::awaitChange(std::chrono::milliseconds limit)
{
    if (!std::exchange(m_isWatching, true))
        startWatching();
    m_wake.setSingleShot(true);
    m_wake.setTimerType(Qt::PreciseTimer);
    m_wake.start(m_hasChanged ? std::chrono::milliseconds(0) : limit);
    const QObject receiver;
    auto woken = fromCallback<void>([&](const auto &done) {
        m_wake.callOnTimeout(&receiver, [done] { done(Result<void>()); });
    });
    QD_CO_TRY(co_await woken);
    m_hasChanged = false;
    co_return {};
}

void Target::noteChange()
{
    if (!std::exchange(m_hasChanged, true) && m_wake.isActive())
        m_wake.start(0);
}

QString Target::namespaceOf(const QJsonObject &manifest) const
{
    const QString ns = stringAt(manifest, "metadata.namespace");
    return ns.isEmpty() ? m_ns : ns;
}

Task<QString> Target::collectionOf(QJsonObject manifest)
{
    const QString version = stringAt(manifest, "apiVersion");
    const QString kind = stringAt(manifest, "kind");
    // Every server has these, so reading a history takes no request for discovery.
    static const QSet<QString> known{
        "v1 ConfigMap",       "v1 PersistentVolumeClaim", "v1 Pod", "v1 Secret", "v1 Service",
        "apps/v1 Deployment", "apps/v1 ReplicaSet"};
    if (known.contains(version + u' ' + kind))
        m_resources.insert(
            version + u' ' + kind,
            {{"name", QString(kind.toLower() + u's')}, {"namespaced", true}});
    const QString base = (version.contains(u'/') ? "/apis/" : "/api/") + version;
    if (!m_resources.contains(version + u' ' + kind) && version.count(u'/') < 2) {
        const Request request{.path = base};
        const auto served = co_await send(request);
        if (!served && !hasReason(served.error(), "NotFound"))
            co_return fail(served.error());
        for (const auto &entry : kube::objectsAt(served.value_or(QJsonObject()), "resources")) {
            if (!stringAt(entry, "name").contains(u'/'))
                m_resources.insert(version + u' ' + stringAt(entry, "kind"), entry);
        }
    }
    const QJsonObject entry = m_resources.value(version + u' ' + kind);
    if (entry.isEmpty())
        co_return invalid("no matches for kind \"" + kind + "\" in version \"" + version + u'"');
    if (!kube::boolAt(entry, "namespaced"))
        co_return base + u'/' + stringAt(entry, "name");
    QD_CO_TRY(require(kube::isDnsLabel(namespaceOf(manifest)), "Invalid namespace"));
    co_return base + "/namespaces/" + namespaceOf(manifest) + u'/' + stringAt(entry, "name");
}

Task<QString> Target::pathOf(QJsonObject manifest)
{
    const QString name = stringAt(manifest, "metadata.name");
    if (name.isEmpty() || name.contains(u'/') || name == u"." || name == u"..")
        co_return invalid("Invalid name \"" + name + u'"');
    QD_CO_TRY_ASSIGN(collection, co_await collectionOf(manifest));
    co_return *collection + u'/' + name;
}

Task<QJsonObject> Target::find(QJsonObject manifest)
{
    const auto path = co_await pathOf(manifest);
    if (!path && path.error().code == code::badInput)
        co_return QJsonObject();
    QD_CO_TRY(path);
    const Request request{.path = *path};
    const auto stored = co_await send(request);
    co_return !stored && hasReason(stored.error(), "NotFound") ? QJsonObject() : stored;
}

Task<QList<QJsonObject>> Target::list(QJsonObject manifest, QString labelSelector)
{
    return listPages(std::move(manifest), std::move(labelSelector), 1);
}

Task<QList<QJsonObject>> Target::listAll(QJsonObject manifest, QString labelSelector)
{
    return listPages(std::move(manifest), std::move(labelSelector), INT_MAX);
}

Task<QList<QJsonObject>>
Target::listPages(QJsonObject manifest, QString labelSelector, int maxPages)
{
    QD_CO_TRY_ASSIGN(path, co_await collectionOf(manifest));
    QList<QJsonObject> items;
    QString next;
    do {
        Request request{
            "GET",
            *path,
            {{"labelSelector", labelSelector}, {"limit", QString::number(kMaxListed)}}};
        if (!next.isEmpty())
            request.query.emplaceBack("continue", next);
        QD_CO_TRY_ASSIGN(page, co_await send(request));
        items += kube::objectsAt(*page, "items");
        next = stringAt(*page, "metadata.continue");
    } while (!next.isEmpty() && --maxPages > 0);

    for (QJsonObject &item : items) {
        for (const char *key : {"apiVersion", "kind"})
            kube::setAt(item, key, stringAt(manifest, key));
    }
    co_return items;
}

Task<QList<QJsonObject>> Target::podsOf(QJsonObject workload)
{
    if (stringAt(workload, "kind") == u"Pod")
        co_return QList<QJsonObject>(1, workload);
    const auto selector = kube::podSelectorOf(workload);
    if (!selector || podOf(workload).isEmpty())
        co_return QList<QJsonObject>();
    auto listing = list(referenceTo("Pod", namespaceOf(workload)), selector->toString());
    co_return co_await listing;
}

Task<QJsonObject> Target::write(Verb verb, QJsonObject object, bool isDryRun)
{
    auto locating = verb == Create ? collectionOf(object) : pathOf(object);
    QD_CO_TRY_ASSIGN(path, co_await locating);
    Request request{
        verb == Create ? "POST" : "PUT",
        *path,
        {{"fieldManager", "quarterdeck"}, {"fieldValidation", "Strict"}},
        object};
    if (verb == Apply || verb == Merge) {
        request.method = "PATCH";
        request.contentType =
            kube::contentTypeOf(verb == Apply ? kube::PatchType::Apply : kube::PatchType::Merge);
    }
    if (verb == Apply)
        request.query.emplaceBack("force", "true");
    if (isDryRun)
        request.query.emplaceBack("dryRun", "All");
    co_return co_await send(request);
}

Task<> Target::erase(QJsonObject stored)
{
    QD_CO_TRY_ASSIGN(path, co_await pathOf(stored));
    const bool hasPods = kube::valueAt(stored, "spec.template").isObject();
    Request request{"DELETE", *path};
    request.body.insert(u"propagationPolicy", hasPods ? "Foreground" : "Background");
    kube::setAt(request.body, "preconditions.uid", stringAt(stored, "metadata.uid"));
    const auto deleted = co_await send(request);
    if (!deleted && !hasReason(deleted.error(), "NotFound"))
        co_return fail(deleted.error());
    co_return {};
}

} // namespace qd::deploy
