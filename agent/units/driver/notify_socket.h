// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include "shared/os/file_descriptor.h"
#include <QObject>
#include <QSocketNotifier>
#include <memory>
#include <sys/types.h>
#include <utility>
#include <vector>

namespace qd::units {

/// The socket at which services tell of themselves (NOTIFY_SOCKET of sd_notify). Who has sent a
/// message is the kernel's word.
class NotifySocket : public QObject {
    Q_OBJECT

public:
    explicit NotifySocket(QObject *parent = nullptr);
    ~NotifySocket() override;

    /// Makes the socket at `path`, open to every user: services run as any. Error: code::io.
    Result<void> open(const QString &path);
    /// The socket of an engine before this one, with what was sent since.
    void takeOver(const QString &path, int file);
    const QString &path() const { return m_path; }
    int file() const { return m_fd.get(); }
    /// Takes what is there now, so that the last words of a process come before its end.
    void drain();
    /// Descriptors that came with the message that is being told. What nobody takes is closed.
    std::vector<int> takeFiles() { return std::exchange(m_files, {}); }

Q_SIGNALS:
    /// The message stays in the socket until the receivers have returned. If this process is killed
    /// before that, the next unit engine receives it again.
    void received(qint32 pid, const QByteArray &message);

private:
    bool readOne();
    void watch();

    QString m_path;
    FileDescriptor m_fd;
    std::vector<int> m_files;
    std::unique_ptr<QSocketNotifier> m_notifier;
};

} // namespace qd::units
