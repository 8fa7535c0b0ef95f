// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/engine/grouping.h"

namespace qd::alerts {

struct Origin {
    QString node; ///< the name of the sending node
    QDateTime now;
    QString messageId; ///< random hex digits
};

struct Payload {
    QByteArrayList headers; ///< for HTTP; a mail has its own in `body`
    QByteArray body;
};

/// Whether the URL has the path of a Discord webhook, which accepts only its own format.
bool isDiscord(const api::SetAlertReceiver &settings);
/// Formats a notification for the receiver's kind. The texts of alerts are never markup or syntax.
Payload payloadFor(
    const api::SetAlertReceiver &settings, const Notification &message, const Origin &origin);
Notification testNotification(const Origin &origin);

} // namespace qd::alerts
