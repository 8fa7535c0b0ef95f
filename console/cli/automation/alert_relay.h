// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/alerts.h"

#include <QDeadlineTimer>

namespace qd::cli {

/// Reports the state of a script's alert rules to the cluster.
class AlertRelay : public QObject {
public:
    using Log = std::function<void(const QString &)>;
    AlertRelay(session::Client &client, const QString &source, Log log);

    /// Takes a status message of console/scripting/extensions.js.
    void take(const QJsonObject &status);

private:
    void send();

    session::Client &m_client;
    Log m_log;
    api::AlertReport m_report;
    QString m_error;
    bool m_hasReported = false;
    /// A new run must not resolve the alerts of the previous one while its hold times pass.
    QDeadlineTimer m_settling{std::chrono::minutes(15)};
    SingleShotTimer m_timer{[this] { send(); }};
};

} // namespace qd::cli
