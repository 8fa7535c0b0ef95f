// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/driver.h"
#include "agent/units/engine/journal_sink.h"

#include "shared/base/single_shot_timer.h"
#include <QObject>
#include <QSocketNotifier>
#include <memory>
#include <sys/socket.h>

namespace qd::units {

/// The standard output of one started process and of all that inherit it, line by line into the
/// journal (S25). Who wrote a line is what the kernel says of the other end, not what the line
/// says: the fields with a leading underscore (systemd1-dbus.md 9).
class OutputStream : public QObject {
    Q_OBJECT

public:
    OutputStream(const SpawnRequest &request, JournalSink *sink, QObject *parent = nullptr);
    /// Goes on with one that an engine before this one has read; `about` is of that one.
    OutputStream(const QByteArray &about, int file, JournalSink *sink, QObject *parent = nullptr);
    ~OutputStream() override;

    /// Gives the end for the process; the caller closes it after the fork. Error: code::io.
    Result<int> open();
    const QString &group() const { return m_group; }
    /// What an engine after this one needs to go on.
    QByteArray about() const;
    QString id() const;
    int file() const { return m_fd; }
    /// Reads no more; what comes waits.
    void pause();
    /// Takes what is there now, so that the last words of a process come before its end.
    void drain();

Q_SIGNALS:
    /// Nobody can write any more.
    void ended();

private:
    enum class Read { Some, Nothing, End };

    void readSome();
    Read readOnce();
    void take(const ucred &who, QByteArrayView bytes);
    void takeLines();
    void say(QByteArrayView line, const char *lineBreak);
    void lookAtWriter(const ucred &who);
    void logUnterminatedLine();
    void finish();
    void watch();

    JournalSink *m_sink;
    QString m_group;
    QList<JournalField> m_fixed;   ///< what every line of this stream carries
    QList<JournalField> m_speaker; ///< and who writes now
    QByteArray m_program;          ///< that was started, for lines whose writer is gone already
    int m_priority = 0;
    int m_mostPriority = 0; ///< lines of a larger number are left out
    bool m_levelPrefix = false;
    pid_t m_writerPid = 0;
    QByteArray m_pending;
    int m_fd = -1;
    std::unique_ptr<QSocketNotifier> m_notifier;
    SingleShotTimer m_rest{[this] { readSome(); }};
};

} // namespace qd::units
