// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/engine/payloads.h"

/// The input and the results of the curl program.
namespace qd::alerts {

inline constexpr int kDeliverySeconds = 15;

struct CurlFiles {
    QString body;
    QString ca; ///< used only if the receiver has a CA
};

/// For `curl --config -`. It contains the receiver's secrets, and makes curl print the status code.
QByteArray curlConfig(
    const api::SetAlertReceiver &settings, const QByteArrayList &headers, const CurlFiles &files,
    const QString &node);
/// The error does not quote curl or the server, because either could repeat a secret.
Result<void> curlOutcome(int exitCode, int status);

} // namespace qd::alerts
