// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QFileSystemWatcher>
#include <QLoggingCategory>
#include <QTimer>
#include <memory>

namespace qd::update {

Q_DECLARE_LOGGING_CATEGORY(lcLocksmithd)

inline constexpr qsizetype kMaxUtmpBytes = 4 << 20;

/// The coordinator's files in /run, which here means the parent of the agent's run directory.
class RunFiles : public QObject {
    Q_OBJECT
public:
    explicit RunFiles(const QString &runDirectory);

    /// Whether reboot-required exists, and has been touched since the last cancel().
    bool isRebootRequired() const;
    /// Whether dpkg or apt holds its lock. Their hooks create reboot-required before they finish.
    bool isPackageManagerBusy() const;
    /// Otherwise reboot-required is checked once a minute.
    void setWatching(bool isWatching);
    /// Until the next boot, or until reboot-required is touched or another version is staged.
    void cancel(const QString &stagedVersion);
    QString cancelledVersion() const;
    void forgetCancelledVersion();

    /// Writes update-engine/coordinator.conf.
    void publishState(const QString &strategy, const QString &state);
    /// Writes the reboot notice to the terminals in utmp. Whether any user is logged in.
    bool broadcast(int delaySeconds, const QDateTime &now) const;

Q_SIGNALS:
    void rebootRequiredChanged();

private:
    void check();

    QString m_run;
    QString m_cancelFile;
    QByteArray m_published;
    bool m_wasRequired = false;
    std::unique_ptr<QFileSystemWatcher> m_watcher;
    QTimer m_timer;
};

} // namespace qd::update
