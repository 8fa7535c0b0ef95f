// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/point.h"

#include "shared/formats/kube/isolation.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/renames.h"
#include "shared/protocol/application/restrictions.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/claims.h"

#include <QRegularExpression>

namespace qd::definition {

using namespace applications;
using namespace kube;

namespace {

/// Compose keeps all variables in a Secret, so only their names and values show which are secrets.
bool isCredential(const Override &variable)
{
    static const QRegularExpression name(
        "(?i)pass|pwd|_pw$|psk|secret|token|key|salt|pepper|seed|cred|private|cookie|user(name)?$");
    static const QRegularExpression urlWithLogin("://[^/@]*:[^/@]*@");
    return variable.name.contains(name) || variable.value->contains(urlWithLogin);
}

/// The variables that had other values for `writer`, with those values and the services of `next`.
QList<Override> earlierValues(const Version &writer, const Version &next)
{
    const StringMap formerNames = renamedServices(next.objects, writer.objects);
    const QHash<QString, Override> settings = overridesById(next.definition.settings);
    const bool isCompose = next.definition.source.kind == u"compose";
    QList<Override> values;
    for (const QJsonObject &workload : next.objects) {
        if (podTemplateOf(workload).isEmpty())
            continue;
        const QString service = serviceNameOf(workload);
        const qsizetype twin = indexOfWorkload(writer.objects, formerNames.value(service, service));
        const auto before = variablesOf(writer.objects.value(twin), writer.objects);
        for (const QJsonObject &row : variablesOf(workload, next.objects)) {
            const QJsonObject old = before.value(stringAt(row, "name"));
            if (old.isEmpty() || old["value"] == row["value"])
                continue;
            Override value{service, field::kEnv, stringAt(old, "value"), stringAt(row, "name")};
            value.isSecret = isCredential(value) || settings.value(value.id()).isSecret ||
                             (!isCompose && boolAt(row, "secret"));
            values += value;
        }
    }
    return values;
}

/// The services that write some data, but none of these claims.
QSet<QString> servicesWhoseDataStays(const Objects &objects, const QStringList &claims)
{
    QSet<QString> names;
    for (const QJsonObject &workload : objects) {
        const bool writes = !deploy::writtenDataOf(workload).isEmpty() ||
                            !arrayAt(workload, "spec.volumeClaimTemplates").isEmpty();
        if (writes && std::ranges::none_of(claims, std::bind_front(deploy::usesClaim, workload)))
            names += serviceNameOf(workload);
    }
    return names;
}

/// Data that stays keeps its secrets. So does a client that has the same value for them.
void keepSecretsOfOtherData(
    QList<Override> &values, const Version &today, const QStringList &claims)
{
    const QSet<QString> staying = servicesWhoseDataStays(today.objects, claims);
    const QSet<QString> stateful = servicesWhoseDataStays(today.objects, {});
    QSet<QString> theirs;
    for (const Override &each : std::as_const(values)) {
        if (each.isSecret && staying.contains(each.service))
            theirs += *each.value;
    }
    for (const Override &each : std::as_const(values)) { // unless the returning data had it too
        if (stateful.contains(each.service) && !staying.contains(each.service))
            theirs.remove(*each.value);
    }
    for (Override &each : values) {
        if (staying.contains(each.service) || theirs.contains(*each.value))
            each.isSecret = false;
    }
}

QStringList idsOf(const QList<Override> &values, bool areSecret)
{
    QStringList ids;
    for (const Override &each : values) {
        if (each.isSecret == areSecret)
            ids += each.id();
    }
    return ids;
}

/// The Secrets that pods mount as files, and whose content differs.
QStringList otherSecretFiles(const Version &writer, const Version &next)
{
    QStringList names;
    for (const QJsonObject &workload : next.objects) {
        for (const QJsonObject &volume : objectsAt(podTemplateOf(workload), "spec.volumes")) {
            QJsonObject secret{{"kind", "Secret"}};
            setAt(secret, "metadata.name", stringAt(volume, "secret.secretName"));
            const QJsonObject old = twinIn(writer.objects, secret);
            const QJsonObject now = twinIn(next.objects, secret);
            if (!old.isEmpty() &&
                (old["data"] != now["data"] || old["stringData"] != now["stringData"]))
                names += deploy::nameOf(secret);
        }
    }
    names.removeDuplicates();
    return names;
}

} // namespace

Result<Version> versionIn(const QList<deploy::Revision> &history)
{
    QD_TRY_ASSIGN(definition, definitionIn(history));
    return Version{*definition, history.first().application.objects};
}

qint64 definedReplicasOf(const Version &version, const QJsonObject &workload)
{
    return std::max(
        integerAt(twinIn(version.objects, workload), "spec.replicas"),
        integerAt(twinIn(version.definition.objects, workload), "spec.replicas"));
}

Result<Objects> rerender(const Version &version, const Definition &changed)
{
    auto before = render(version.definition);
    QD_TRY(before);
    auto after = render(changed);
    QD_TRY(after);
    if (std::ranges::any_of(version.objects, isolation::isMarked) &&
        changed.source.kind != u"manifests") {
        isolate(before->objects, version.definition);
        isolate(after->objects, changed);
    }
    Objects objects = version.objects;
    for (const deploy::Change &change : deploy::compare(before->objects, after->objects)) {
        if (change.action == deploy::Change::Unchanged)
            continue;
        const auto own = std::ranges::find(objects, deploy::nameOf(change.object), deploy::nameOf);
        if (change.action < deploy::Change::Delete)
            (own == objects.end() ? objects.emplace_back() : *own) = change.object;
        else if (own != objects.end())
            objects.erase(own);
    }
    return objects;
}

Result<Destination> toVersion(const Version &point, const Version &today)
{
    Destination next{point};
    Definition &definition = next.definition;
    next.notes = mergeRestrictions(definition, point.definition, today.definition);
    settleDomains(definition);
    keepStopFirst(definition, point.objects);
    QD_TRY_ASSIGN(objects, rerender(point, definition));
    next.objects = *objects;

    Definition present = today.definition;
    renameServices(present, renamedServices(present.objects, definition.objects));
    StringMap renames = definition.renames;
    renames.insert(present.renames);
    definition.renames = renamesAfter(renames, present.objects, definition.objects);

    // The point's objects may have been recorded while it was stopped, or scaled.
    const auto scales = [](const Override &each) { return each.field == field::kReplicas; };
    QList<Override> &overrides = definition.settings.overrides;
    overrides.removeIf(scales);
    for (const Override &each : std::as_const(present.settings.overrides)) {
        const QJsonObject workload =
            definition.objects.value(indexOfWorkload(definition.objects, each.service));
        if (scales(each) && definition.source.kind == present.source.kind &&
            singleWriterOf(workload, definition.objects).isEmpty())
            overrides += each;
    }
    QD_TRY_ASSIGN(rendered, render(definition));
    for (QJsonObject &object : next.objects) {
        const QJsonValue replicas = valueAt(twinIn(rendered->objects, object), "spec.replicas");
        if (replicas.isDouble())
            setAt(object, "spec.replicas", replicas);
    }
    return next;
}

Result<Destination> toData(const Version &writer, const Version &today, const QStringList &claims)
{
    Destination next{today};
    next.notes = mergeRestrictions(next.definition, writer.definition, today.definition);
    QList<Override> values = earlierValues(writer, today);
    keepSecretsOfOtherData(values, today, claims);
    QList<Override> secrets;
    std::ranges::copy_if(values, std::back_inserter(secrets), &Override::isSecret);
    QD_TRY(setSecrets(next.definition, secrets));
    auto objects = rerender(today, next.definition);
    // Only changed objects are planned, which would choose their update order anew.
    if (objects && *objects != today.objects &&
        !keepStopFirst(next.definition, today.objects).isEmpty())
        objects = rerender(today, next.definition);
    QD_TRY(objects);
    next.objects = *objects;

    if (const QStringList ids = idsOf(values, true); !ids.isEmpty())
        next.notes += "These get the values that the data was written with: " + ids.join(", ");
    if (const QStringList ids = idsOf(values, false) + otherSecretFiles(writer, today);
        !ids.isEmpty())
        next.notes += "These stay, but differ from when the data was written: " + ids.join(", ");
    return next;
}

QStringList secretWarnings(const Version &writer, const Version &next, const QStringList &claims)
{
    QList<Override> values = earlierValues(writer, next);
    const QSet<QString> staying = servicesWhoseDataStays(next.objects, claims);
    values.removeIf(
        [&](const Override &each) { return !claims.isEmpty() && !staying.contains(each.service); });
    const QStringList ids = idsOf(values, true);
    if (ids.isEmpty())
        return {};
    return {"The data that stays has last run with other values of " + ids.join(", ")};
}

QStringList renamedSecretWarnings(const Version &writer, const Version &next)
{
    return renamedServices(writer.objects, next.objects).isEmpty() ? QStringList()
                                                                   : secretWarnings(writer, next);
}

} // namespace qd::definition
