// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QTimer>

namespace qd::node {

/// Shows what the agent waits for in its log and in `systemctl status`, and keeps systemd's start
/// timeout from expiring meanwhile. A wait of less than a second is not reported.
class WaitReport {
public:
    WaitReport();

    /// `what` completes "Waiting for". The empty string ends the wait.
    void set(const QString &what);

private:
    void publish();

    QString m_current;
    QString m_published;
    QTimer m_timer;
};

} // namespace qd::node
