// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/history.h"

#include "shared/formats/kube/json.h"

namespace qd::upgrade {
namespace {

struct Switch {
    const char *name;
    std::optional<Rule> rule = {}; ///< empty: no object has to be checked or changed
};

constexpr Switch kSwitches[] = {
    {"application-problems"},
    {"compose-settings", Rule::ComposeSettings},
    {"container-confinement", Rule::ContainerConfinement},
    {"docker-defaults", Rule::DockerDefaults},
    {"docker-host", Rule::DockerHost},
    {"ephemeral-storage-limits", Rule::DiskLimits},
    {"incident-alerts"},
    {"list-expiry"},
    {"network-isolation", Rule::NetworkIsolation},
    {"nginx-annotations", Rule::NginxAnnotations},
    {"node-admission"},
    {"open-firewall", Rule::OpenFirewall},
    {"preemption", Rule::Preemption},
    {"published-ports", Rule::PublishedPorts},
    {"seamless-updates", Rule::SeamlessUpdates},
    {"standard-kubelet-port", Rule::KubeletPort},
};

/// Its value is the time, followed by the names of the switches that were off, separated by spaces.
const QString kMigrationAnnotation = QStringLiteral("quarterdeck/migration");

QString annotationKeyOf(const Switch &row)
{
    return QStringLiteral("quarterdeck/") + row.name;
}

} // namespace

History historyOf(const QJsonObject &system)
{
    if (system.isEmpty())
        return {0, {}};

    const QStringList record = kube::annotationOf(system, kMigrationAnnotation).split(u' ');
    History history{kube::parseTime(record.first()), {}};
    for (const Switch &row : kSwitches) {
        const bool wasOff = history.isMigrated()
                                ? record.contains(QLatin1String(row.name))
                                : kube::annotationOf(system, annotationKeyOf(row)) != u"on";
        if (row.rule && wasOff)
            history.lackedRules.insert(*row.rule);
    }
    return history;
}

void recordMigration(QJsonObject &system, const History &history)
{
    Q_ASSERT(history.isMigrated());
    QStringList record{kube::formatTime(history.migratedAtMs.value_or(0))};
    for (const Switch &row : kSwitches) {
        kube::setEntry(system, "metadata.annotations", annotationKeyOf(row), QJsonValue::Undefined);
        if (row.rule && history.lacked(*row.rule))
            record.append(row.name);
    }
    kube::setEntry(system, "metadata.annotations", kMigrationAnnotation, record.join(u' '));
}

void keepRecord(const QJsonObject &current, QJsonObject &next)
{
    const QString record = kube::annotationOf(current, kMigrationAnnotation);
    if (!record.isEmpty() && kube::annotationOf(next, kMigrationAnnotation).isEmpty())
        kube::setEntry(next, "metadata.annotations", kMigrationAnnotation, record);
}

} // namespace qd::upgrade
