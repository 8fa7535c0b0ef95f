// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/update/disk/boot_record.h"
#include "shared/protocol/api/methods/updates.h"

#include <QObject>

namespace qd::update {

enum class Strategy { BestEffort, EtcdLock, Reboot, Off };

/// The effective settings: the units' environments, then update.conf, then the release's defaults.
struct Settings {
    QString group = QStringLiteral("stable"); ///< GROUP
    QString server;                           ///< SERVER; empty: the cluster's own
    QString proxy;                            ///< for SERVER, by ALL_PROXY and its relatives
    qint64 rateLimit = 0;                     ///< RATE_LIMIT, in bytes per second; 0: none
    bool allowDowngrade = false;              ///< ALLOW_DOWNGRADE: by another server
    /// REBOOT_STRATEGY. The default is BestEffort on a node with slots, and Off on any other.
    Strategy strategy = Strategy::Off;
    QString windowStart;             ///< LOCKSMITHD_REBOOT_WINDOW_START or REBOOT_WINDOW_START
    QString windowLength;            ///< likewise, with LENGTH
    QString lockGroup;               ///< LOCKSMITHD_GROUP
    int noticeSeconds = 300;         ///< REBOOT_NOTICE: the delay while users are logged in
    int drainTimeoutSeconds = 300;   ///< DRAIN_TIMEOUT
    QStringList healthUnits;         ///< HEALTH_UNITS: must be active for the node to be healthy
    int healthDelaySeconds = 45;     ///< HEALTH_DELAY: a new version must stay healthy this long
    int healthTimeoutSeconds = 600;  ///< HEALTH_TIMEOUT: from boot until it is rolled back
    bool isEngineStopped = false;    ///< update-engine.service is stopped or masked
    bool isLocksmithStopped = false; ///< locksmithd.service, likewise
    /// Why a setting is unusable. While these are set, the node does not check or reboot by itself.
    QString engineError;
    QString rebootError;
    QString machineAlias;                  ///< MACHINE_ALIAS: the node's name on another server
    QMap<QString, QString> proxyVariables; ///< those that are set, for withServer()

    bool operator==(const Settings &) const = default;
};

QString strategyName(Strategy strategy);
/// The settings with another SERVER, and the proxy for it.
Settings withServer(Settings settings, const QString &server);

/// The current settings of this node.
class SettingsSource : public QObject {
    Q_OBJECT
public:
    virtual const Settings &current() const = 0;
    /// Validates the change, merges it into update.conf and applies it.
    virtual Result<void> configure(const api::UpdateConfiguration &change) = 0;

Q_SIGNALS:
    void changed();
};

/// Reads the files and the units' state once.
Settings loadSettings(const BootRecord &boot, const QString &runDirectory);

std::unique_ptr<SettingsSource> startSettings(const BootRecord &boot, const QString &runDirectory);
std::unique_ptr<SettingsSource>
startSettings(const control::FeatureContext &context, const BootRecord &boot);

} // namespace qd::update
