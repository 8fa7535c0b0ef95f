// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/history.h"

#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/application/record.h"

namespace qd::deploy {

Task<QList<Revision>> readRevisions(Target *cluster, Application application)
{
    QList<Revision> found;
    if (application.source == u"deployment") {
        QD_CO_TRY_ASSIGN(
            sets, co_await cluster->listAll(referenceTo("ReplicaSet", application.ns)));
        for (const QJsonObject &set : *sets) {
            const QJsonObject parent = kube::objectsAt(set, "metadata.ownerReferences").value(0);
            if (kube::stringAt(parent, "name") == application.name)
                found.append(templateRevision(set, application));
        }
    } else if (kube::isLabelValue(application.name)) {
        const QString owner = application.source == u"helm" ? "helm" : "quarterdeck";
        auto listing = cluster->listAll(
            referenceTo("Secret", application.ns), "name=" + application.name + ",owner=" + owner);
        QD_CO_TRY_ASSIGN(secrets, co_await listing);
        for (const QJsonObject &secret : *secrets) {
            QD_CO_TRY_ASSIGN(revision, decodeRevision(secret));
            found.append(*revision);
        }
    }
    std::ranges::sort(found, std::greater(), &Revision::number);
    co_return found;
}

Task<Revision> readKeptRecord(Target *cluster, Application application)
{
    const QJsonObject name =
        referenceTo("Secret", application.ns, keptRecordName(application.name));
    QD_CO_TRY_ASSIGN(secret, co_await cluster->find(name));
    if (secret->isEmpty())
        co_return Revision();
    auto revision = decodeRevision(*secret);
    if (revision)
        revision->application.name = application.name;
    co_return revision;
}

Task<Present> readPresent(Target *cluster, Application application)
{
    application.source.clear();
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, application));
    Present present{*history, {}, {{application.ns, application.name}, {}}};
    QList<Revision> records = *history;
    if (records.isEmpty()) {
        QD_CO_TRY_ASSIGN(kept, co_await readKeptRecord(cluster, application));
        if (kept->record.isEmpty())
            co_return present;
        present.kept = kept->record;
        records += *kept;
    }
    QD_CO_TRY_ASSIGN(version, definition::versionIn(records));
    present.version = *version;
    co_return present;
}

Task<Past> readPast(Target *cluster, Application application)
{
    QD_CO_TRY_ASSIGN(status, co_await readStatus(cluster, application, true));
    QD_CO_TRY_ASSIGN(
        removals, api::fromCbor<QList<RemovedData>>(
                      QCborValue::fromJsonValue(kube::arrayAt(*status, "removals"))));
    Past past{{}, *removals, {}};
    for (const QJsonObject &secret : kube::objectsAt(*status, "revisions")) {
        if (const auto revision = decodeRevision(secret))
            past.revisions += *revision;
        else
            past.warnings += revision.error().text();
    }
    std::ranges::stable_sort(past.revisions, std::greater(), [](const Revision &each) {
        return std::pair(each.time, each.number);
    });
    co_return past;
}

Task<QJsonObject> readStatus(Target *cluster, Application application, bool withPast)
{
    Target::Request request{
        .path = QString(kDeploymentsPath) + u'/' + application.ns + u'/' + application.name};
    if (withPast)
        request.query.emplaceBack("past", "true");
    const auto status = co_await cluster->send(request);
    if (!status && QList{403, 404, 405}.contains(kube::httpCodeOf(status.error())))
        co_return QJsonObject();
    co_return status;
}

Task<QList<QJsonObject>> ownedObjects(Target *cluster, Application application, QString kind)
{
    auto owned = co_await cluster->listAll(referenceTo(kind, application.ns));
    const QString owner = application.ns + u'/' + application.name;
    if (owned)
        owned->removeIf([&owner](const QJsonObject &object) { return ownerOf(object) != owner; });
    co_return owned;
}

} // namespace qd::deploy
