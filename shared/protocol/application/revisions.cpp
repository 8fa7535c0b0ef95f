// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/revisions.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/text_file.h"
#include "shared/protocol/deployment/record.h"

#include <QScopeGuard>
#include <QTimeZone>
#include <array>
#include <zlib.h>

namespace qd::deploy {
namespace {

using kube::stringAt;

Result<QByteArray> decompress(QByteArray packed)
{
    z_stream stream{};
    stream.next_in = reinterpret_cast<Bytef *>(packed.data());
    stream.avail_in = uInt(packed.size());
    int state = inflateInit2(&stream, 32 + MAX_WBITS); // gzip or zlib
    const auto end = qScopeGuard([&stream] { inflateEnd(&stream); });
    QByteArray bytes;
    std::array<char, 16'384> chunk{};
    while (state == Z_OK) {
        stream.next_out = reinterpret_cast<Bytef *>(chunk.data());
        stream.avail_out = uInt(chunk.size());
        state = inflate(&stream, Z_NO_FLUSH);
        bytes.append(chunk.data(), qsizetype(chunk.size() - stream.avail_out));
        if (bytes.size() > kMaxRevisionBytes)
            return fail(sizeLimitError(kMaxRevisionBytes));
    }
    QD_TRY(require(state == Z_STREAM_END, "The compressed data is damaged"));
    return bytes;
}

Result<Application> decodeOwn(const QJsonObject &record)
{
    QD_TRY(require(kube::integerAt(record, "version") == 1, "Unknown format; update this client"));
    const Application app = applicationFrom(record);
    QD_TRY(require(app.source != u"helm" && app.source != u"deployment", "Invalid source"));
    return app;
}

} // namespace

Revision revisionIn(const QJsonObject &record, const QString &number, const Application &content)
{
    const QDateTime created =
        QDateTime::fromString(stringAt(record, "metadata.creationTimestamp"), Qt::ISODate);
    Revision revision{
        number.toInt(), created, content, record, kube::annotationOf(record, kBackupAnnotation)};
    if (const qint64 ms = kube::annotationOf(record, kRecordedAnnotation).toLongLong(); ms > 0)
        revision.time = QDateTime::fromMSecsSinceEpoch(ms, QTimeZone::utc());
    if (!kube::annotationOf(record, "restore.quarterdeck/origin").isEmpty())
        revision.restoredMs = created.toMSecsSinceEpoch();
    return revision;
}

Result<QList<QJsonObject>> parseManifests(const QByteArray &text)
{
    QD_TRY_ASSIGN(documents, kube::parseYamlDocuments(text));
    QList<QJsonObject> objects;
    for (const QJsonObject &document : *documents) {
        const bool isList = stringAt(document, "kind") == u"List";
        objects += isList ? kube::objectsAt(document, "items") : QList<QJsonObject>{document};
    }
    return objects;
}

Result<Application> decodeRelease(const QJsonObject &release)
{
    QD_TRY_ASSIGN(objects, parseManifests(stringAt(release, "manifest").toUtf8()));
    const QJsonObject values = kube::objectAt(release, "config");
    const QString chart = stringAt(release, "chart.metadata.name");
    const QString version = stringAt(release, "chart.metadata.version");
    const QString note = chart + u' ' + version + ": " + stringAt(release, "info.description");
    const QString yaml = values.isEmpty() ? QString() : kube::toYaml(values);
    QString hooks;
    for (const QJsonObject &hook : kube::objectsAt(release, "hooks"))
        hooks += "---\n" + stringAt(hook, "manifest") + u'\n';
    const QJsonObject input{{"version", version}, {"values", yaml}, {"hooks", hooks}};
    return Application{{}, {}, "helm", *objects, input, note};
}

Result<Revision> decodeRevision(const QJsonObject &secret)
{
    const bool isHelm = stringAt(secret, "metadata.labels.owner") == u"helm";
    const QByteArray data = QByteArray::fromBase64(stringAt(secret, "data.release").toLatin1());
    auto content = decompress(isHelm ? QByteArray::fromBase64(data) : data)
                       .and_then(kube::parseJsonObject)
                       .and_then(isHelm ? decodeRelease : decodeOwn);
    if (!content)
        return fail(content.error().during("Cannot read the revision in " + nameOf(secret)));
    content->ns = stringAt(secret, "metadata.namespace");
    content->name = stringAt(secret, "metadata.labels.name");
    return revisionIn(secret, stringAt(secret, "metadata.labels.version"), *content);
}

Revision templateRevision(const QJsonObject &replicaSet, Application content)
{
    QJsonObject object{{"apiVersion", "apps/v1"}, {"kind", "Deployment"}};
    kube::setAt(object, "metadata.name", content.name);
    kube::setAt(object, "spec.template", kube::objectAt(replicaSet, "spec.template"));
    kube::removeAt(object, "spec.template.metadata.labels.pod-template-hash");
    content.objects = QList<QJsonObject>{object};
    content.note = kube::annotationOf(replicaSet, "kubernetes.io/change-cause");
    return revisionIn(
        replicaSet, kube::annotationOf(replicaSet, "deployment.kubernetes.io/revision"), content);
}

Revision revisionAt(const QList<Revision> &all, qint64 ms)
{
    // The history of an application that has come back from the trash counts from that moment too.
    constexpr qint64 restoreMs = 60'000;
    const auto sinceOf = [ms](const Revision &each) {
        const qint64 recordedMs = each.time.toMSecsSinceEpoch();
        return each.restoredMs > 0 && each.restoredMs <= ms ? each.restoredMs : recordedMs;
    };
    const Revision *found = nullptr;
    for (const Revision &each : all) {
        if (sinceOf(each) > ms)
            continue;
        const bool cameTogether = found && sinceOf(each) == each.restoredMs &&
                                  sinceOf(*found) == found->restoredMs &&
                                  std::abs(each.restoredMs - found->restoredMs) < restoreMs;
        if (!found || (cameTogether ? each.time > found->time : sinceOf(each) > sinceOf(*found)))
            found = &each;
    }
    return found ? *found : Revision();
}

QList<Revision> historyFrom(const QList<Revision> &all, const QString &id)
{
    QList<Revision> history;
    for (const Revision &each : all) {
        if (history.isEmpty() ? each.id() == id : each.number == history.last().number - 1)
            history += each;
        else if (!history.isEmpty())
            break;
    }
    return history;
}

RevisionFate fateOf(const QList<Revision> &history, int base, const QString &note)
{
    const auto own = std::find_if(history.rbegin(), history.rend(), [&](const Revision &each) {
        return each.number > base && each.application.note == note;
    });
    if (own == history.rend())
        return RevisionFate::Unrecorded;
    const auto next = std::next(own);
    if (next == history.rend())
        return RevisionFate::Newest;
    const bool undoesIt =
        next->number == own->number + 1 && next->application.note.startsWith(kRollbackNote);
    return undoesIt ? RevisionFate::RolledBack : RevisionFate::Superseded;
}

QList<Change> compare(const QList<QJsonObject> &before, const QList<QJsonObject> &after)
{
    QMap<QString, QJsonObject> remaining;
    for (const QJsonObject &object : before)
        remaining.insert(identityOf(object), object);
    QList<Change> changes;
    for (const QJsonObject &object : after) {
        const QJsonObject old = remaining.take(identityOf(object));
        const auto action = old == object ? Change::Unchanged : Change::Update;
        changes.append({old.isEmpty() ? Change::Create : action, object, old, object});
    }
    for (const QJsonObject &object : std::as_const(remaining)) {
        const bool isKept = kube::annotationOf(object, "helm.sh/resource-policy") == u"keep";
        changes.append({isKept ? Change::Keep : Change::Delete, object, object});
    }
    return changes;
}

QString imagesOf(const QList<QJsonObject> &objects)
{
    QStringList images;
    for (const QJsonObject &object : objects) {
        for (const auto &container : kube::objectsAt(object, "spec.template.spec.containers"))
            images.append(stringAt(container, "image"));
    }
    images.removeDuplicates();
    return images.join(", ");
}

} // namespace qd::deploy
