// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/alerts.h"

#include <QJsonObject>

namespace qd::cli {

/// Reports the state of a script's alert rules to the cluster. An alert of the previous run stays
/// until its rule has been evaluated for the rule's hold time, so a restart resolves nothing.
class AlertRelay : public QObject {
public:
    using Log = std::function<void(const QString &)>;
    AlertRelay(session::Client &client, QString source, Log log);

    void start();
    /// Takes a status message of console/scripting/host/extensions.js.
    void take(const QJsonObject &status);

private:
    api::AlertReport report() const;
    void send();

    session::Client &m_client;
    QString m_source;
    Log m_log;
    std::optional<QList<api::ReportedAlert>> m_inherited; ///< null until they have been read
    QJsonObject m_status;
    QString m_error;
    SingleShotTimer m_timer{[this] { m_inherited ? send() : start(); }};
};

} // namespace qd::cli
