// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/automations.h"

#include <chrono>

/// What the agent and the process of a run (`qdctl automation-host`) agree on.
namespace qd::automations {

/// The process renews its lease at this interval.
inline constexpr std::chrono::seconds kRenewalInterval{5};
/// The kernel kills the process this long after it sent its last successful renewal.
inline constexpr std::chrono::seconds kFenceTime{15};
/// Another run can start this long after the store applied that renewal.
inline constexpr std::chrono::seconds kLeaseTime{20};

inline constexpr qsizetype kMaxOutputLength = 2'000;
inline constexpr qsizetype kMaxMessageLength = 400;

inline const QString kQueued = QStringLiteral("queued");
inline const QString kRunning = QStringLiteral("running");
inline const QString kSucceeded = QStringLiteral("succeeded");
inline const QString kFailed = QStringLiteral("failed");
inline const QString kInterrupted = QStringLiteral("interrupted");
inline const QString kCancelled = QStringLiteral("cancelled");

/// `run` is "NUMBER.ATTEMPT", or a glob.
inline QString unitNameOf(const QString &name, const QString &run)
{
    return QStringLiteral("qd-automation.%1.%2.service").arg(name, run);
}

/// The CBOR file from which a run starts. It has secrets, so it is kept below /run.
struct Job {
    api::AutomationDefinition definition;
    AutomationRun run;
    QString token;
    QMap<QString, QString> secrets; ///< by variable name; each starts with "SECRET_"
    QString checkout;               ///< the directory for the Git repository
    QStringList addresses;          ///< of the voters, the run's own node first
    QByteArray ca;
    QByteArray certificate;
    QByteArray key;
    QMap<QString, QString> proxy = {}; ///< the agent's variables, such as https_proxy, for Git
    QD_FIELDS(definition, run, token, secrets, checkout, addresses, ca, certificate, key, proxy)
};

} // namespace qd::automations
