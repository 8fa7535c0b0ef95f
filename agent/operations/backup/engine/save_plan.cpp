// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/save_plan.h"

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/engine/records.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "shared/base/invalid.h"
#include "shared/options/go_duration.h"

#include <QSet>

namespace qd::backup {
namespace {

struct TimeAnnotation {
    const char *name;
    qint64 defaultMs;
    const char *maximum;
};
constexpr TimeAnnotation kPauseLimit{"quarterdeck/backup-pause", 5'000, "60s"};
constexpr TimeAnnotation kHookShare{"quarterdeck/backup-hook-time", 3'600'000, "24h"};

Result<qint64> annotatedMs(const kube::ObjectPtr &object, const TimeAnnotation &annotation)
{
    const QString text = object ? kube::annotationOf(object->json, annotation.name) : QString();
    if (text.isEmpty())
        return annotation.defaultMs;
    const auto ms = options::parseGoDurationMs(text);
    if (!ms || ms > options::parseGoDurationMs(annotation.maximum))
        return invalid(QStringLiteral("%1 of %2 is invalid; expected a time from 0s to %3")
                           .arg(annotation.name, object->key.name, annotation.maximum));
    return qint64(*ms);
}

/// Namespaces take turns, so that none can crowd out the others.
VolumeGroup takeExcess(VolumeGroup &volumes)
{
    if (std::ssize(volumes) <= kMaxVolumes)
        return {};
    QHash<QString, int> counts;
    QHash<QString, int> turns;
    for (const kube::ObjectPtr &volume : volumes)
        turns.insert(volume->key.name, counts[kube::kinds::claimKeyOf(*volume).ns]++);
    std::ranges::stable_sort(volumes, {}, [&turns](const kube::ObjectPtr &volume) {
        return turns.value(volume->key.name);
    });
    VolumeGroup excess(volumes.begin() + kMaxVolumes, volumes.end());
    volumes.resize(kMaxVolumes);
    return excess;
}

} // namespace

SavePlan planSaving(const kube::State &state, VolumeGroup volumes)
{
    SavePlan plan{.excess = takeExcess(volumes)};
    QList<QSet<QString>> users; // of each group; they are disjoint
    for (const kube::ObjectPtr &volume : volumes) {
        if (const auto hook = hookFor(state, *volume); !hook || hook->pod) {
            plan.hooked[kube::kinds::claimKeyOf(*volume).ns].push_back(volume);
            continue;
        }
        VolumeGroup group{volume};
        QSet<QString> pods;
        for (const kube::ObjectPtr &pod : kube::kinds::podsOfVolume(state, *volume))
            pods.insert(machineOf(*volume) + u'/' + pod->key.ns + u'/' + pod->key.name);
        for (qsizetype i = users.size() - 1; i >= 0; --i) {
            if (!users[i].intersects(pods))
                continue;
            pods += users.takeAt(i);
            group.insert(group.begin(), plan.groups[i].begin(), plan.groups[i].end());
            plan.groups.erase(plan.groups.begin() + i);
        }
        Q_ASSERT(machineOf(*group.front()) == machineOf(*volume));
        users.append(pods);
        plan.groups.push_back(group);
    }
    return plan;
}

Result<qint64> pauseLimitMs(const kube::State &state, const VolumeGroup &group)
{
    std::optional<qint64> shortest;
    for (const kube::ObjectPtr &volume : group) {
        for (const kube::ObjectPtr &pod : kube::kinds::podsOfVolume(state, *volume)) {
            QD_TRY_ASSIGN(limit, annotatedMs(pod, kPauseLimit));
            shortest = std::min(*limit, shortest.value_or(*limit));
        }
    }
    return shortest.value_or(kPauseLimit.defaultMs);
}

Result<qint64> hookShareMs(const kube::State &state, const QString &ns)
{
    return annotatedMs(state.find({kube::Kind::Namespace, {}, ns}), kHookShare);
}

} // namespace qd::backup
