// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QLocalServer>
#include <QObject>
#include <functional>

class QLocalSocket;

namespace qd {

class JournalWriter;

/// What `journalctl --sync`, `--rotate`, `--flush` and `--relinquish-var` ask of the journal: the
/// interface io.systemd.Journal, in varlink (JSON, each message ended by a zero byte).
class JournalCalls : public QObject {
    Q_OBJECT

public:
    /// `takeAll` reads what was said and not yet read, so that a sync is one.
    JournalCalls(JournalWriter &writer, std::function<void()> takeAll, QObject *parent = nullptr);

    /// For root, or whose user this process is. Error: code::io.
    Result<void> listen(const QString &path);

private:
    void read(QLocalSocket *socket);
    void answer(QLocalSocket *socket, const QByteArray &request);

    JournalWriter &m_writer;
    std::function<void()> m_takeAll;
    QLocalServer m_server;
};

/// Asks whoever writes this machine's journal, journald or a unit engine: "Rotate", "Synchronize".
/// Error: code::nodeUnreachable. Nothing is said when `context` is gone. An empty `server` is the
/// socket in /run/systemd/journal.
void askJournal(
    const QString &server, const QString &method, QObject *context,
    const std::function<void(const Result<void> &)> &done);

} // namespace qd
