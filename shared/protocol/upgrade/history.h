// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <QSet>
#include <optional>

/// The only reader of the switches that releases up to 0.5 stored on the namespace kube-system.
///
///     0.5: quarterdeck/NAME=on for each rule   --migration-->   quarterdeck/migration
///
/// The migration's record keeps the rules that were off, because a backup or the trash can bring
/// back an object from that time.
namespace qd::upgrade {

/// A behaviour that a cluster of 0.5 could lack, and that an existing object can notice.
enum class Rule {
    ComposeSettings,
    ContainerConfinement,
    DiskLimits,
    DockerDefaults,
    DockerHost,
    KubeletPort,
    NetworkIsolation,
    NginxAnnotations,
    OpenFirewall,
    Preemption,
    PublishedPorts,
    SeamlessUpdates,
};

struct History {
    /// Empty until the migration has ended. A cluster that this release created starts with it.
    std::optional<qint64> migratedAtMs;
    QSet<Rule> lackedRules;

    bool isMigrated() const { return migratedAtMs.has_value(); }
    /// Whether the cluster ran without the rule before its upgrade.
    bool lacked(Rule rule) const { return lackedRules.contains(rule); }
    /// Whether existing objects still have to be checked and migrated for the rule.
    bool awaits(Rule rule) const { return !isMigrated() && lacked(rule); }
};

/// `system` is the namespace kube-system, or empty in a cluster that has never used Kubernetes.
History historyOf(const QJsonObject &system);

/// Replaces the switches with the migration's record.
void recordMigration(QJsonObject &system, const History &history);
/// For an update of kube-system that omits the record.
void keepRecord(const QJsonObject &current, QJsonObject &next);

} // namespace qd::upgrade
