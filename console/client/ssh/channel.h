// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QObject>
#include <deque>
#include <functional>
#include <optional>

struct ssh_channel_struct;
struct ssh_channel_callbacks_struct;

namespace qd::ssh {

struct TerminalSize {
    int columns = 80;
    int rows = 24;
    bool operator==(const TerminalSize &) const = default;
};

/// Bytes both ways through a connection: a program at the far side, or a way on from there.
/// Signals come from the event loop, never from inside a call.
class Channel : public QObject {
    Q_OBJECT
public:
    /// What is asked of the server before bytes can go: first to open it, if it is not open.
    using Steps = std::deque<std::function<int(ssh_channel_struct *)>>;
    /// Made by Connection. `isWay`: it has no program of its own, and ends when either end does.
    Channel(ssh_channel_struct *channel, Steps steps, bool isWay);
    ~Channel() override;

    void write(const QByteArray &bytes);
    /// What was written and is not on its way yet: who has much more waits for written().
    qsizetype unwritten() const { return m_toWrite.size(); }
    /// Nothing more will be written.
    void endInput();
    void resize(const TerminalSize &size);
    bool isOpen() const { return m_isOpen; }

Q_SIGNALS:
    /// The server has accepted the channel. Precedes received().
    void opened();
    void received(const QByteArray &bytes);
    /// Standard error, where there is no terminal.
    void complained(const QByteArray &bytes);
    /// All of it is on its way.
    void written();
    /// The program's exit status, 128 and its number for a signal; or why it is not known.
    void ended(int status, const qd::Error &trouble);
    /// To Connection: there is something to do.
    void roused();

private:
    friend class Connection;
    void hook();
    /// Does what the server has made possible. False: something waits for it.
    bool step();
    bool flush();
    void end(const Error &trouble);
    void tellSoon();
    void tell();
    /// The connection is gone, and the channel with it.
    void abandon() { m_channel = nullptr; }

    ssh_channel_struct *m_channel;
    std::unique_ptr<ssh_channel_callbacks_struct> m_callbacks;
    Steps m_steps;
    const bool m_isWay;
    bool m_isOpen;
    std::optional<TerminalSize> m_size; ///< to be told
    QByteArray m_toWrite;
    bool m_inputEnds = false;
    bool m_toldInputEnd = false;
    // What has come and is not told yet.
    QByteArray m_out;
    QByteArray m_errors;
    bool m_hasWritten = false;
    bool m_isOver = false;
    bool m_reportedOpen = false;
    bool m_toldEnd = false;
    bool m_tells = false;
    int m_status = 0;
    Error m_trouble;
};

} // namespace qd::ssh
