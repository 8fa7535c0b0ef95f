// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/definition/summary.h"

#include "console/client/definition/workloads.h"
#include "shared/protocol/deployment/steps.h"

namespace qd::definition {

using namespace applications;
using namespace kube;
using deploy::Change;

namespace {

QList<SummaryLine> variableLines(const Change &change, const Objects &before, const Objects &after)
{
    auto old = variablesOf(change.before, before);
    QStringList added;
    QStringList changed;
    QStringList emptied;
    for (const QJsonObject &row : variablesOf(change.object, after)) {
        const QString name = stringAt(row, "name");
        if (!old.contains(name))
            added += name;
        else if (old.take(name).value("value") != row["value"])
            (stringAt(row, "value").isEmpty() ? emptied : changed) += name;
    }
    QList<SummaryLine> lines;
    const auto add = [&](const QStringList &names, const QString &text, bool isLoss) {
        if (!names.isEmpty())
            lines += SummaryLine{serviceNameOf(change.object), text.arg(names.join(", ")), isLoss};
    };
    add(added, QObject::tr("sets %1"), false);
    add(changed, QObject::tr("changes %1"), false);
    add(emptied, QObject::tr("empties %1"), true);
    add(old.keys(), QObject::tr("unsets %1"), true);
    return lines;
}

QList<SummaryLine> serviceLines(const Change &change, const Objects &before, const Objects &after)
{
    const QString name = serviceNameOf(change.object);
    const QString image = stringAt(mainContainerOf(change.object), "image");
    if (change.action == Change::Create)
        return {{name, QObject::tr("new service, with the image %1").arg(image)}};
    if (change.action == Change::Delete)
        return {{name, QObject::tr("the service is removed"), true}};
    QList<SummaryLine> lines = variableLines(change, before, after);
    if (const QString old = stringAt(mainContainerOf(change.before), "image"); old != image)
        lines.prepend({name, QObject::tr("image %1, was %2").arg(image, old)});
    const qint64 had = replicasOf(change.before);
    if (const qint64 replicas = integerAt(change.object, "spec.replicas", had); replicas != had)
        lines += SummaryLine{name, QObject::tr("scales from %1 to %2").arg(had).arg(replicas)};
    if (deploy::restartsPods(change))
        lines += SummaryLine{name, QObject::tr("its containers are replaced")};
    return lines;
}

QStringList hostsIn(const Objects &objects)
{
    QStringList hosts;
    for (const QJsonObject &object : objects) {
        for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
            if (stringAt(object, "kind") == u"Ingress")
                hosts += rule["host"].toString("*");
        }
    }
    hosts.removeDuplicates();
    return hosts;
}

} // namespace

QList<SummaryLine> summarize(const QList<Change> &changes)
{
    Objects before;
    Objects after;
    Objects updated;
    for (const Change &change : changes) {
        before += change.before;
        if (change.action != Change::Delete)
            after += change.object;
        if (change.action == Change::Update)
            updated += change.object;
    }
    QList<SummaryLine> lines;
    for (const Change &change : changes) {
        if (!podTemplateOf(change.object).isEmpty())
            lines += serviceLines(change, before, after);
    }
    QStringList gone = hostsIn(before);
    const QStringList changed = hostsIn(updated);
    for (const QString &host : hostsIn(after)) {
        if (!gone.removeOne(host))
            lines += SummaryLine{host, QObject::tr("new domain")};
        else if (changed.contains(host))
            lines += SummaryLine{host, QObject::tr("its route changes")};
    }
    for (const QString &host : std::as_const(gone))
        lines += SummaryLine{host, QObject::tr("the domain is removed"), true};
    return lines;
}

} // namespace qd::definition
