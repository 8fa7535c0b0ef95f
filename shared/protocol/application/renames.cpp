// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/renames.h"

#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {
namespace {

constexpr qsizetype kMaxRenames = 100;

/// Those of `objects` that `others` lacks, by name.
QMap<QString, QJsonObject> workloadsOnlyIn(const Objects &objects, const Objects &others)
{
    QMap<QString, QJsonObject> found;
    for (const QJsonObject &object : objects) {
        if (!applications::podTemplateOf(object).isEmpty())
            found.insert(applications::serviceNameOf(object), object);
    }
    for (const QJsonObject &object : others) {
        if (!applications::podTemplateOf(object).isEmpty())
            found.remove(applications::serviceNameOf(object));
    }
    return found;
}

QString dataTraitOf(const QJsonObject &workload, const Objects &)
{
    return deploy::writtenDataOf(workload).join(u'\n');
}

QString programTraitOf(const QJsonObject &workload, const Objects &objects)
{
    const QJsonObject container = applications::mainContainerOf(workload);
    return (QStringList(kube::stringAt(container, "image")) +
            applications::wordsOf(workload, "command", objects) +
            applications::wordsOf(workload, "args", objects))
        .join(u'\n');
}

} // namespace

StringMap renamedServices(const Objects &before, const Objects &after)
{
    QMap<QString, QJsonObject> gone = workloadsOnlyIn(before, after);
    QMap<QString, QJsonObject> added = workloadsOnlyIn(after, before);
    StringMap renames;
    for (const auto traitOf : {dataTraitOf, programTraitOf}) {
        QMap<QString, std::pair<QStringList, QStringList>> candidates;
        for (const auto &[name, workload] : gone.asKeyValueRange())
            candidates[traitOf(workload, before)].first += name;
        for (const auto &[name, workload] : added.asKeyValueRange())
            candidates[traitOf(workload, after)].second += name;
        candidates.remove(QString());

        for (const auto &[oldNames, newNames] : std::as_const(candidates)) {
            if (oldNames.size() != 1 || newNames.size() != 1)
                continue;
            renames.insert(oldNames[0], newNames[0]);
            gone.remove(oldNames[0]);
            added.remove(newNames[0]);
        }
    }
    return renames;
}

void renameServices(Definition &definition, const StringMap &renames)
{
    Settings &settings = definition.settings;
    for (Override &each : settings.overrides)
        each.service = renames.value(each.service, each.service);
    for (Connection &each : settings.connections)
        each.service = renames.value(each.service, each.service);
    for (QList<Domain> *domains : {&settings.domains, &definition.source.domains}) {
        for (Domain &each : *domains)
            renameService(each, renames);
    }
}

StringMap renamesAfter(StringMap renames, const Objects &before, const Objects &after)
{
    const StringMap latest = renamedServices(before, after);
    for (QString &present : renames)
        present = latest.value(present, present);
    while (renames.size() > kMaxRenames)
        renames.erase(renames.cbegin());
    renames.insert(latest);
    renames.removeIf([&after](StringMap::iterator former) {
        return applications::indexOfWorkload(after, former.key()) >= 0;
    });
    return renames;
}

} // namespace qd::definition
