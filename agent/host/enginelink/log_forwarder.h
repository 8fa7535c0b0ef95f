// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <QByteArray>
#include <QList>
#include <QObject>
#include <QTimer>

namespace qd::enginelink {

/// Copies this process's log messages to the journal of quarterdeck-unitd. They still go to stderr.
/// Logging never blocks: messages are queued while the unit engine is down or busy.
/// At most one forwarder to the unit engine and one to journald may exist at a time.
class LogForwarder : public QObject {
public:
    /// With this directory, only the messages that belong to another unit are forwarded, to
    /// journald and in place of stderr.
    static constexpr char kJournaldDirectory[] = "/run/systemd";

    /// `runDirectory` is shared with the unit engine.
    explicit LogForwarder(const QString &runDirectory);
    ~LogForwarder() override;

    /// Forwards a message that does not pass through Qt's logging. Thread-safe.
    /// True if it goes to journald, and so must not also go to stderr.
    static bool forward(QtMsgType type, const QString &message);

private:
    void enqueue(QtMsgType type, const QString &message);
    /// Returns 0 once the queue is empty, otherwise the errno of the failed send.
    int sendQueued();
    void retry();

    QByteArray m_socketPath;
    FileDescriptor m_socket;
    QList<QByteArray> m_queue;
    qsizetype m_dropped = 0;
    bool m_retryPending = false;
    QTimer m_retry{this};
};

bool isStderrJournal();

/// The socket on which the unit engine accepts journal rotation requests. Empty if the journal is
/// journald's. The arguments are those of control::FeatureContext.
QString journalControlSocket(const QString &journalDirectory, const QString &engineSocket);

} // namespace qd::enginelink
