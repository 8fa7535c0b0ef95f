// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/protocol/api/methods/alerts.h"
#include "shared/protocol/api/stored_record.h"

/// What the feature stores. docs/reference/formats.md describes the format.
namespace qd::alerts {

using Alerts = QList<Alert>;

inline const QString kReceiversKey = operations::kSecretRoot + QStringLiteral("/alerts");
inline const QString kStateKey = operations::kVoterRoot + QStringLiteral("/alerts");
inline const QString kHealthKey = kStateKey + QStringLiteral("/health");
inline const QString kReportsKey = kStateKey + QStringLiteral("/reports");
inline const QString kSilencesKey = kStateKey + QStringLiteral("/silences");
inline const QString kDeliveriesKey = kStateKey + QStringLiteral("/deliveries");
inline const QString kHealthSource = QStringLiteral("health");
inline constexpr api::RecordFormat kFormat{"alerts", 1, 4 << 20};

struct Receiver {
    QString id; ///< changes with the destination, which then gets every firing alert
    api::SetAlertReceiver settings;
    QD_FIELDS(id, settings)
};

/// The firing alerts of one source.
struct Report {
    Alerts alerts;
    int ttlSeconds = 0;
    QD_FIELDS(alerts, ttlSeconds)
};

/// What one receiver knows.
struct Delivery {
    QString receiverId;
    Alerts notified;    ///< it has accepted these as firing
    Alerts unconfirmed; ///< it may have received these, so they need a resolution too
    QDateTime lastSent;
    QString error; ///< of the last attempt
    QD_FIELDS(receiverId, notified, unconfirmed, lastSent, error)
    bool operator==(const Delivery &) const = default;
};

/// 0 for "info" up to 2 for "error"; -1 for any other text.
int rankOf(const QString &severity);
/// Null if there is no such alert. Points into `alerts`.
const Alert *findAlert(const Alerts &alerts, const QString &id);

} // namespace qd::alerts
