// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/adoption/record.h"

#include "console/client/app_transfers/unfinished_adoption.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/application/record.h"

namespace qd::adoption {

QJsonObject encodeRecord(const Record &record, const QString &application)
{
    QJsonObject stored{{"apiVersion", "v1"}, {"kind", "ConfigMap"}};
    kube::setAt(stored, "metadata.name", project::adoptionRecordName(application));
    if (record.stage == stage::kCopying || record.stage == stage::kCopied)
        kube::setEntry(stored, "metadata.annotations", project::kUnfinishedAdoption, "true");
    const QByteArray text = kube::toCompactJson(api::toMap(record).toJsonObject());
    kube::setAt(stored, "data.record", QString::fromUtf8(text));
    kube::setAt(stored, project::kPulledPath, ""); // an earlier adoption may have left some
    return stored;
}

Result<Record> decodeRecord(const QJsonObject &stored)
{
    auto record = kube::parseJsonObject(kube::stringAt(stored, "data.record").toUtf8())
                      .and_then(definition::fromJson<Record>);
    // Any operator of the namespace can write it, and root pastes these words into a shell.
    const auto isPlain = [](const Suspended &each) {
        return matchesWhole(each.name, R"(\w[\w.-]*)") && matchesWhole(each.restart, R"([\w:-]+)");
    };
    if (record && record->version == Record().version &&
        std::ranges::all_of(record->containers, isPlain))
        return record;
    return fail(code::corrupt, deploy::nameOf(stored) + " is damaged, or from a newer release");
}

bool isUntouched(const Record &record, const QList<DockerContainer> &containers)
{
    return std::ranges::all_of(containers, [&record](const DockerContainer &each) {
        const auto old = std::ranges::find(record.containers, each.name, &Suspended::name);
        return !each.isRunning && old != record.containers.end() &&
               old->startedAt == each.startedAt;
    });
}

void recall(const Record &record, QList<DockerContainer> &containers)
{
    for (DockerContainer &each : containers) {
        const auto old = std::ranges::find(record.containers, each.name, &Suspended::name);
        if (old == record.containers.end() || each.restart != u"no")
            continue;
        each.restart = old->restart;
        each.isRunning = each.isRunning || old->wasRunning;
    }
}

QList<QStringList> revivalOf(const Record &record)
{
    QMap<QString, QStringList> byPolicy;
    QStringList running;
    for (const Suspended &each : record.containers) {
        if (each.restart != u"no")
            byPolicy[each.restart] += each.name;
        if (each.wasRunning)
            running += each.name;
    }
    QList<QStringList> commands;
    for (const auto &[policy, names] : byPolicy.asKeyValueRange())
        commands += QStringList{"update", "--restart=" + policy} + names;
    if (!running.isEmpty())
        commands += QStringList("start") + running;
    return commands;
}

} // namespace qd::adoption
