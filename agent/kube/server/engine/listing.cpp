// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/listing.h"

#include "agent/kube/kinds/definition.h"
#include "shared/formats/kube/status.h"

#include <algorithm>

namespace qd::kube::server {
namespace {

constexpr auto kTokenEncoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;

QStringList selectableFields(Kind kind)
{
    if (const kinds::Definition *definition = kinds::definitionOf(kind))
        return QString::fromLatin1(definition->selectableFields).split(u' ', Qt::SkipEmptyParts);
    switch (kind) {
    case Kind::Namespace:
        return {"status.phase"};
    case Kind::Node:
        return {"spec.unschedulable"};
    case Kind::Pod:
        return {"spec.nodeName",      "spec.restartPolicy",
                "spec.schedulerName", "spec.hostNetwork",
                "status.phase",       "spec.serviceAccountName",
                "status.podIP",       "status.nominatedNodeName"};
    case Kind::ReplicationController:
    case Kind::ReplicaSet:
        return {"status.replicas"};
    case Kind::Job:
        return {"status.successful"};
    case Kind::Service:
        return {"spec.clusterIP", "spec.type"};
    case Kind::Secret:
        return {"type"};
    case Kind::Event:
        return QStringLiteral("involvedObject.kind involvedObject.namespace involvedObject.name "
                              "involvedObject.uid involvedObject.apiVersion "
                              "involvedObject.resourceVersion involvedObject.fieldPath reason "
                              "reportingComponent source type")
            .split(u' ');
    default:
        return {};
    }
}

/// Empty if the field cannot be selected on.
QByteArray storedPathOf(const ApiResource &resource, QString field)
{
    if (resource.endpoint == Endpoint::Alias)
        field.replace("regarding.", "involvedObject.").replace("Controller", "Component");
    if (resource.custom && arrayAt(resource.custom->json, "selectableFields")
                               .contains(QJsonObject{{"jsonPath", u'.' + field}}))
        return field.toLatin1();
    if (field != u"metadata.name" && field != u"metadata.namespace" &&
        !selectableFields(resource.kind).contains(field))
        return {};
    if (field == u"status.successful")
        return "status.succeeded";
    return field == u"source" ? "source.component" : field.toLatin1();
}

/// Splits at the commas that no backslash escapes, and keeps the escapes.
QStringList splitTerms(const QString &text)
{
    QStringList terms{QString()};
    bool escaped = false;
    for (const QChar c : text) {
        if (c == u',' && !escaped)
            terms.append(QString());
        else
            terms.last().append(c);
        escaped = c == u'\\' && !escaped;
    }
    terms.removeAll(QString());
    return terms;
}

std::optional<QString> unescapeValue(QStringView text)
{
    QString value;
    for (qsizetype at = 0; at < text.size(); ++at) {
        if (text[at] == u'=')
            return std::nullopt;
        if (text[at] == u'\\' && (++at == text.size() || !QStringView(u"\\,=").contains(text[at])))
            return std::nullopt;
        value.append(text[at]);
    }
    return value;
}

QString fieldValue(const Object &object, const QByteArray &path)
{
    if (path == "metadata.name")
        return object.key.name;
    if (path == "spec.nodeName")
        return object.nodeName;
    const QJsonValue value = valueAt(object.json, path.constData());
    if (path == "source.component" && value.toString().isEmpty())
        return stringAt(object.json, "reportingComponent");
    if (path == "spec.unschedulable" || path == "spec.hostNetwork")
        return value.toBool() ? "true" : "false";
    if (path == "status.replicas" || path == "status.succeeded")
        return QString::number(value.toInteger());
    return value.toVariant().toString();
}

} // namespace

Result<QList<FieldRequirement>> parseFieldSelector(const ApiResource &resource, const QString &text)
{
    if (text.size() > kMaxSelectorLength)
        return fail(badRequestError("the field selector is too long"));
    QList<FieldRequirement> requirements;
    for (const QString &term : splitTerms(text)) {
        const qsizetype equals = term.indexOf(u'=');
        const bool negated = equals > 0 && term[equals - 1] == u'!';
        const bool doubled = !negated && term.mid(equals + 1, 1) == u"=";
        const auto value = unescapeValue(QStringView(term).mid(equals + (doubled ? 2 : 1)));
        if (equals < 0 || !value)
            return fail(badRequestError(
                QStringLiteral("invalid selector: '%1'; can't understand '%2'").arg(text, term)));
        const QString field = term.left(negated ? equals - 1 : equals);
        const QByteArray path = storedPathOf(resource, field);
        if (path.isEmpty())
            return fail(badRequestError("field label not supported: " + field));
        requirements.append({path, *value, negated});
    }
    return requirements;
}

bool Filter::matches(const Object &object) const
{
    const FieldRequirement *previous = nullptr;
    QString value;
    return object.key.kind == kind && (ns.isEmpty() || object.key.ns == ns) &&
           labels.matches(object.labels) &&
           std::ranges::all_of(fields, [&](const FieldRequirement &field) {
               if (previous == nullptr || previous->path != field.path)
                   value = fieldValue(object, field.path);
               previous = &field;
               return (value == field.value) != field.negated;
           });
}

QString Continuation::encode() const
{
    const QString text = QString::number(revision) + u'/' + ns + u'/' + name;
    return QString::fromLatin1(text.toUtf8().toBase64(kTokenEncoding));
}

Result<Continuation> Continuation::decode(const QByteArray &token)
{
    const QStringList parts =
        QString::fromUtf8(QByteArray::fromBase64(token, kTokenEncoding)).split(u'/');
    const quint64 revision = parts[0].toULongLong();
    if (parts.size() != 3 || revision == 0)
        return fail(badRequestError("continue key is not valid"));
    return Continuation{revision, parts[1], parts[2]};
}

std::deque<Change>::const_iterator changesAfter(const std::deque<Change> &history, quint64 revision)
{
    return std::ranges::upper_bound(history, revision, {}, &Change::revision);
}

quint64 oldestUnexpiredRevision(const std::deque<Change> &history, qint64 nowMs)
{
    const auto recent =
        std::ranges::upper_bound(history, nowMs - kListLifetimeMs, {}, &Change::recordedMs);
    return recent == history.begin() ? 0 : std::prev(recent)->revision;
}

Page selectPage(
    const State &state, const std::deque<Change> &history, const Filter &filter,
    const Continuation &from, qint64 limit)
{
    State::Objects earlier; // of the objects that have changed since; null: it did not exist
    for (auto change = changesAfter(history, from.revision); change != history.end(); ++change) {
        if (change->kind() == filter.kind)
            earlier.try_emplace(change->object().key, change->before);
    }
    const Key after =
        std::max(Key{filter.kind, from.ns, from.name}, Key{filter.kind, filter.ns, {}});
    const State::Objects &current = state.all(filter.kind);
    auto now = current.upper_bound(after);
    auto then = std::as_const(earlier).upper_bound(after);
    const bool countsRest = filter.fields.isEmpty() && filter.labels.toString().isEmpty();
    Page page;
    while (now != current.end() || then != earlier.cend()) {
        const bool usesEarlier =
            then != earlier.cend() && (now == current.end() || !(now->first < then->first));
        if (usesEarlier && now != current.end() && now->first == then->first)
            ++now;
        const auto &[key, object] = usesEarlier ? *then++ : *now++;
        if (!filter.ns.isEmpty() && key.ns != filter.ns)
            break;
        if (!object || !filter.matches(*object))
            continue;
        if (limit > 0 && std::ssize(page.objects) == limit) {
            const Key &last = page.objects.back()->key;
            if (!page.next)
                page.next = Continuation{from.revision, last.ns, last.name};
            if (!countsRest)
                break;
            ++page.remaining;
            continue;
        }
        page.objects.push_back(object);
    }
    return page;
}

std::optional<WatchEvent> watchEventOf(const Filter &filter, const Change &change)
{
    const bool matched = change.before && filter.matches(*change.before);
    if (change.after && filter.matches(*change.after))
        return WatchEvent{matched ? "MODIFIED" : "ADDED", change.after};
    if (!matched)
        return std::nullopt;
    // A client resumes from the version of the last object that it received.
    return WatchEvent{"DELETED", makeObject(filter.kind, change.before->json, change.revision)};
}

} // namespace qd::kube::server
