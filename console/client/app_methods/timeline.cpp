// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/timeline.h"

#include "console/client/app_methods/log_tail.h"
#include "console/client/app_methods/target.h"
#include "shared/protocol/application/summary.h"
#include "shared/protocol/deployment/claims.h"

namespace qd::applications {
namespace {

using Points = QList<TimelinePoint>;
using deploy::Revision;

constexpr qsizetype kMaxEventPoints = 200;

QString momentText(qint64 ms)
{
    const QString format = QObject::tr("d MMM yyyy, HH:mm:ss");
    return QLocale::c().toString(QDateTime::fromMSecsSinceEpoch(ms), format);
}

/// Empty if they run the same. A rollback keeps the replicas, so those do not count.
QStringList differences(deploy::Application from, deploy::Application to)
{
    for (Objects *objects : {&from.objects, &to.objects}) {
        for (QJsonObject &object : *objects) {
            kube::removeAt(object, "spec.replicas");
            // A plan adds these to what was rendered again.
            kube::setEntry(object, "metadata.labels", deploy::kInstanceLabel, "");
            for (const QString &key : {deploy::kOwnerAnnotation, deploy::kSourceAnnotation})
                kube::setEntry(object, "metadata.annotations", key, "");
        }
        std::ranges::stable_sort(*objects, {}, deploy::nameOf);
    }
    QStringList lines;
    for (const auto &line : definition::summarize(deploy::compare(from.objects, to.objects)))
        lines += line.text();
    if (lines.isEmpty() && (from.objects != to.objects || from.images != to.images))
        lines += QObject::tr("Other settings, or other images with the same tags");
    return lines;
}

Revision revisionAt(const TimelineFacts &facts, qint64 ms)
{
    return deploy::revisionAt(facts.revisions + facts.past.revisions, ms);
}

/// Followed by its predecessors; empty if it is not stored.
QList<Revision> historyOf(const TimelineFacts &facts, const QString &id)
{
    const QList<Revision> own = deploy::historyFrom(facts.revisions, id);
    return own.isEmpty() ? deploy::historyFrom(facts.past.revisions, id) : own;
}

TimelinePoint writtenBy(const Revision &revision, TimelinePoint point)
{
    point.revision = revision.number;
    point.revisionId = revision.number > 0 ? revision.id() : QString();
    return point;
}

/// A rollback is recorded before it replaces the data, so what is displaced before its end was
/// written by its predecessor. The end of a revision that is older than all events is not in them.
Revision writerOf(const TimelineFacts &facts, const ClusterEvent &replacement)
{
    // Helm's and a Deployment's times are in whole seconds, and their rollbacks follow the restore.
    const qint64 ms = replacement.time.toMSecsSinceEpoch();
    const Revision last = revisionAt(facts, ms);
    if (matchesWhole(last.application.source, "helm|deployment"))
        return revisionAt(facts, ms / 1000 * 1000 - 1);
    const auto isItsEnd = [&](const ClusterEvent &each) {
        return each.kind.startsWith(u"deployment.") && each.subject == facts.key &&
               each.time >= last.time && each.time < replacement.time;
    };
    const QString &note = last.application.note;
    if (!(note.startsWith(deploy::kGoBackNote) || note.startsWith(deploy::kRestoreNote)) ||
        last.time < facts.events.last().time || std::ranges::any_of(facts.events, isItsEnd))
        return last;
    return revisionAt(facts, last.time.toMSecsSinceEpoch() - 1);
}

Points revisionPoints(const QList<Revision> &all)
{
    Points points;
    for (qsizetype i = 0; i < all.size(); ++i) {
        const deploy::Application &app = all[i].application;
        QStringList lines = i + 1 < all.size() ? differences(all[i + 1].application, app)
                                               : QStringList(deploy::imagesOf(app.objects));
        if (!app.note.isEmpty() && app.note != deploy::imagesOf(app.objects))
            lines.prepend(app.note);
        const bool isUndone = undoneTo(all.value(i - 1)) > 0;
        const QString title =
            isUndone ? QObject::tr("Revision %1, rolled back") : QObject::tr("Revision %1");
        const QString id = QString::number(all[i].number);
        points += writtenBy(
            all[i], {id, "deployment", all[i].time.toMSecsSinceEpoch(), title.arg(id),
                     lines.join(". "), isUndone});
    }
    return points;
}

TimelinePoint backupPoint(const TimelineFacts &facts, const Backup &backup)
{
    const qint64 ms = backup.created.toMSecsSinceEpoch();
    // "partial" only means that it is not of the whole cluster.
    const bool isDamaged = backup.state == u"damaged";
    const bool isDoubtful = !isDefaultForRestore(backup) || backup.state == u"incomplete";
    const QString title = isDamaged ? QObject::tr("Damaged backup")
                          : backup.inconsistentVolumes.isEmpty()
                              ? QObject::tr("Backup")
                              : QObject::tr("Inconsistent backup");
    return writtenBy(
        revisionAt(facts, ms),
        {backup.id, "backup", ms, title,
         isDoubtful ? backup.message : QObject::tr("Volumes: %1").arg(backup.volumes.join(", ")),
         isDoubtful, 0, isDamaged ? QStringList() : backup.volumes});
}

TimelinePoint removalPoint(const TimelineFacts &facts, const deploy::RemovedData &removal)
{
    const QString detail = QObject::tr("%1: in the trash").arg(removal.claims.join(", "));
    return writtenBy(
        historyOf(facts, removal.revision).value(0),
        {removal.id, "removal", removal.timeMs, QObject::tr("Data before a removal"), detail, false,
         0, removal.claims});
}

bool isBeforeUpgrade(const TimelineFacts &facts, const QString &displacedId)
{
    return std::ranges::any_of(facts.revisions + facts.past.revisions, [&](const Revision &each) {
        return !displacedId.isEmpty() && dataBeforeUpgrade(each) == displacedId;
    });
}

/// `copies` were displaced together, and come back only together.
TimelinePoint displacedPoint(const TimelineFacts &facts, const QList<api::DisplacedCopy> &copies)
{
    TimelinePoint point{
        copies[0].id, "displaced", copies[0].deletedMs, QObject::tr("Earlier data")};
    QStringList places;
    for (const api::DisplacedCopy &copy : copies) {
        point.volumes += copy.claim;
        if (copy.state == u"trash")
            places += QObject::tr("in the trash until %1")
                          .arg(momentText(copy.expiresMs / 60'000 * 60'000));
        else if (copy.state == u"fenced")
            places += QObject::tr("fenced on %1").arg(copy.node);
        else
            places += QObject::tr("waits for %1").arg(copy.node);
    }
    point.volumes.sort();
    places.removeDuplicates();
    point.detail = point.volumes.join(", ") + ": " + places.join("; ");
    if (point.id.isEmpty() ||
        std::ranges::count(copies, QString("waiting"), &api::DisplacedCopy::state) > 0)
        point.volumes.clear();
    // A fenced copy can enter the trash much later, so only these show who wrote it.
    const QString title = QObject::tr("Data before a restore");
    for (const Revision &each : facts.revisions + facts.past.revisions) {
        const QString mark = kube::annotationOf(each.record, deploy::kReplacedPrefix + point.id);
        if (!mark.isEmpty()) {
            point.timeMs = mark.toLongLong();
            point.title =
                isBeforeUpgrade(facts, point.id) ? QObject::tr("Data before an upgrade") : title;
            if (!kube::annotationOf(each.record, deploy::kLoadedPrefix + point.id).isEmpty())
                point.title = QObject::tr("Data before a load");
            return writtenBy(each, point);
        }
    }
    for (const ClusterEvent &event : facts.events) {
        if (event.kind == u"volume.replaced" && event.message.contains(u' ' + point.id + u' ')) {
            point.timeMs = event.time.toMSecsSinceEpoch();
            point.title = title;
            point = writtenBy(writerOf(facts, event), point);
        }
    }
    return point;
}

/// Its kind is empty if the event is not about the application.
TimelinePoint eventPoint(const TimelineFacts &facts, const ClusterEvent &event)
{
    const QString ns = facts.key.section(u'/', 0, 0);
    const QString service = serviceOfPod(event.subject.section(u'/', 1));
    const qint64 ms = event.time.toMSecsSinceEpoch();
    const bool isFailure = event.severity != ClusterEvent::Severity::Info;
    const auto point = [&](const char *kind, const QString &title, const QString &detail) {
        return writtenBy(revisionAt(facts, ms), {event.id, kind, ms, title, detail, isFailure});
    };
    if (event.kind.startsWith(u"backup.drill") &&
        (event.subject == facts.key || event.subject == ns))
        return point(
            "drill",
            isFailure ? QObject::tr("Restore drill failed") : QObject::tr("Restore drill passed"),
            event.message);
    if (event.kind.startsWith(u"deployment.") && event.subject == facts.key && isFailure)
        return point("crash", QObject::tr("A deployment failed"), event.message.section(": ", 1));
    if (!event.subject.startsWith(ns + u'/') || !facts.services.contains(service))
        return {};
    const kube::StringMap titles{
        {"pod.failed", QObject::tr("%1 crashed")},
        {"pod.crashLoop", QObject::tr("%1 keeps crashing")},
        {"pod.dockerRefused", QObject::tr("%1 made a call that docker.sock refuses")},
        {"pod.oomKilled", QObject::tr("%1 ran out of memory")}};
    const QString cause = event.message.section(event.subject, 1).section(": ", 1);
    return titles.contains(event.kind) ? point("crash", titles[event.kind].arg(service), cause)
                                       : TimelinePoint();
}

WayBack wayToData(const TimelineFacts &facts, const TimelinePoint &data)
{
    Q_ASSERT(!data.volumes.isEmpty());
    WayBack way{"data", data.id};
    const QString loss = QObject::tr("It restarts, and loses what it has written to %1 since %2");
    const bool isDated = data.kind == u"backup" || data.revision > 0;
    if (isBeforeUpgrade(facts, data.id))
        way.effects += QObject::tr("The database goes back to the moment of its upgrade");
    QList<QJsonObject> records;
    for (const Revision &each : facts.revisions + facts.past.revisions)
        records += each.record;
    const QString volumes = data.volumes.join(", ");
    const QString directories =
        deploy::directoriesText(deploy::directoriesOfPoint(records, data.id));
    way.effects += loss.arg(
        directories.isEmpty() ? volumes : directories,
        isDated ? momentText(data.timeMs) : QObject::tr("this copy was set aside"));
    if (!directories.isEmpty())
        way.effects += QObject::tr("The other files in %1 stay as they are").arg(volumes);
    for (const QString &claim : facts.claims) {
        if (!data.volumes.contains(claim))
            way.effects += QObject::tr("The volume %1 stays as it is").arg(claim);
    }
    way.effects += facts.unsaved;
    if (data.isFailure)
        way.effects += data.detail;
    // As planReplacement() and the trash's restores decide it.
    if (data.kind == u"backup" && facts.downNodes.isEmpty())
        way.effects +=
            QObject::tr("The present data goes to the trash for 7 days, and onto the timeline");
    else
        way.effects +=
            QObject::tr("The present data is fenced: it stays on its node, and on the timeline");
    if (std::ranges::any_of(facts.copies, [&](const auto &each) {
            return each.id == data.id && each.state == u"fenced";
        }))
        way.effects += QObject::tr("Any other fenced copies go to the trash for 7 days");
    if (!facts.downNodes.isEmpty())
        way.warning = QObject::tr("Turn %1 off first. If it is only cut off, it may still accept "
                                  "writes, which the restored application will lack.")
                          .arg(facts.downNodes.join(", "));
    return way;
}

/// Whether it has each volume that these objects use, except for those that backups exclude.
bool hasAllVolumes(const TimelineFacts &facts, const TimelinePoint &data, const Objects &objects)
{
    // An upgrade displaces only the database's volume, and so does going back and forth across it.
    const auto isUpgrade = [](const Revision &each) { return !dataBeforeUpgrade(each).isEmpty(); };
    if (data.kind == u"displaced" &&
        std::ranges::any_of(facts.revisions + facts.past.revisions, isUpgrade))
        return !data.volumes.isEmpty();
    return !data.volumes.isEmpty() && std::ranges::none_of(facts.claims, [&](const QString &claim) {
        const auto uses = [&](const QJsonObject &each) { return deploy::usesClaim(each, claim); };
        const auto has = [&](const Backup &each) { return each.volumes.contains(claim); };
        return !data.volumes.contains(claim) && std::ranges::any_of(objects, uses) &&
               (data.isFailure || std::ranges::any_of(facts.backups, has));
    });
}

/// What going to a revision means, whichever point it belongs to.
struct Comparison {
    Objects objects;
    QStringList changes; ///< from the newest revision to this one
    QStringList opened;  ///< the routes that would lose a restriction
    QStringList withVersion, withoutData;
    std::function<QStringList(const QStringList &claims)> withDataAlone;
};

Comparison compareWith(const TimelineFacts &facts, const QString &id)
{
    const QList<Revision> history = historyOf(facts, id);
    if (history.isEmpty() || facts.revisions.isEmpty())
        return {};
    const deploy::Application &present = facts.revisions.first().application;
    deploy::Application next = history.first().application;
    Comparison found;
    const auto today = definition::versionIn(facts.revisions);
    const auto point = definition::versionIn(history);
    // The same decisions as in the command, which reports any error.
    if (today && point && matchesWhole(present.source, "form|compose|manifests")) {
        if (const auto version = definition::toVersion(*point, *today)) {
            next.objects = version->objects;
            found.withVersion = version->notes;
            found.withoutData = definition::secretWarnings(*today, *version);
        }
        found.withDataAlone = [point, today](const QStringList &claims) {
            return definition::toData(*point, *today, claims)
                .value_or(definition::Destination())
                .notes;
        };
    }
    found.objects = next.objects;
    found.changes = differences(present, next);
    found.opened = definition::lostRestrictions(deploy::compare(present.objects, next.objects));
    return found;
}

QList<WayBack> waysTo(
    const TimelineFacts &facts, const Points &all, const TimelinePoint &point,
    const Comparison &revision)
{
    QList<WayBack> ways;
    const bool differs = !revision.changes.isEmpty();
    const QString opened = revision.opened.join(". ");
    const QStringList version =
        QStringList(QObject::tr("Revision %1 runs again").arg(point.revision)) + revision.changes +
        revision.withVersion;
    if (differs) {
        const bool isListed = !deploy::historyFrom(facts.revisions, point.revisionId).isEmpty();
        ways.append(
            {"version", isListed ? QString::number(point.revision) : point.id, version, opened});
        if (!facts.claims.isEmpty())
            ways[0].effects << QObject::tr(
                                   "No data is lost, but that version must be able to read it")
                            << revision.withoutData;
    }

    // Saved data stands only for itself. A revision gets the last data that it had, and an event
    // the last before it.
    const auto data = std::ranges::find_if(all, [&](const TimelinePoint &each) {
        if (matchesWhole(point.kind, "backup|displaced|removal"))
            return each.id == point.id && !each.volumes.isEmpty();
        const auto backup = std::ranges::find(facts.backups, each.id, &Backup::id);
        if (backup != facts.backups.end() && !isDefaultForRestore(*backup))
            return false;
        return point.revision > 0 && each.revisionId == point.revisionId &&
               hasAllVolumes(facts, each, revision.objects) &&
               (point.kind == u"deployment" || each.timeMs <= point.timeMs);
    });
    if (data == all.end())
        return ways;
    WayBack way = wayToData(facts, *data);
    // Both change only while the pods are stopped, which a node that is down cannot confirm.
    if (differs && facts.downNodes.isEmpty() && hasAllVolumes(facts, *data, revision.objects))
        ways.append({"both", way.point, version + way.effects, opened});
    if (differs)
        way.effects +=
            QObject::tr("The present version stays, although revision %1 wrote this data")
                .arg(point.revision);
    if (revision.withDataAlone && differs)
        way.effects += revision.withDataAlone(data->volumes);
    return ways << way;
}

} // namespace

bool isDefaultForRestore(const Backup &backup)
{
    return backup.state != u"damaged" && backup.inconsistentVolumes.isEmpty();
}

QList<TimelinePoint> buildTimeline(TimelineFacts facts)
{
    std::ranges::stable_sort(facts.events, std::greater(), &ClusterEvent::time);
    for (Revision &each : facts.revisions) {
        // Its time may be in whole seconds, but it follows the backup that it has taken.
        if (const auto own = std::ranges::find(facts.backups, each.backup, &Backup::id);
            own != facts.backups.end())
            each.time = std::max(each.time, own->created.addMSecs(1));
    }
    Points points;
    for (const ClusterEvent &event : std::as_const(facts.events)) {
        if (const auto point = eventPoint(facts, event);
            !point.kind.isEmpty() && points.size() < kMaxEventPoints)
            points += point;
    }
    for (const Backup &backup : std::as_const(facts.backups))
        points += backupPoint(facts, backup);
    QMap<QString, QList<api::DisplacedCopy>> displaced;
    for (const api::DisplacedCopy &copy : std::as_const(facts.copies))
        displaced[copy.id] += copy;
    for (const auto &copies : std::as_const(displaced))
        points += displacedPoint(facts, copies);
    for (const deploy::RemovedData &removal : std::as_const(facts.past.removals)) {
        if (!removal.claims.isEmpty())
            points += removalPoint(facts, removal);
    }
    points += revisionPoints(facts.revisions);
    std::ranges::stable_sort(points, std::greater(), &TimelinePoint::timeMs);
    QHash<QString, Comparison> comparisons;
    for (TimelinePoint &point : points) {
        if (!comparisons.contains(point.revisionId))
            comparisons.insert(point.revisionId, compareWith(facts, point.revisionId));
        point.ways = waysTo(facts, points, point, comparisons[point.revisionId]);
    }
    return points;
}

} // namespace qd::applications
