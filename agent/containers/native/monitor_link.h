// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

#include <QObject>
#include <QSocketNotifier>

namespace qd::nativeruntime {

/// The agent's end of the FIFOs in a bundle directory (monitor/protocol.h).
class MonitorLink : public QObject {
    Q_OBJECT
public:
    explicit MonitorLink(QString bundleDirectory);

    /// Starts listening, to a monitor that runs or is about to start. Returns whether one runs.
    bool open();
    void close();
    /// Whether it is listening: the monitor has not exited yet.
    bool isOpen() const { return m_events.isValid(); }
    /// Does nothing if no monitor runs.
    void send(const QByteArray &command) const;
    /// Creates and opens the output FIFO, before the monitor starts or is sent "attach".
    Result<FileDescriptor> createOutput() const;
    /// Invalid if the container has no input, or has closed it.
    FileDescriptor openInput() const;

Q_SIGNALS:
    /// The status file has changed, or the monitor has exited.
    void changed();

private:
    bool drainEvents() const;

    const QString m_bundleDirectory;
    FileDescriptor m_events;
    QSocketNotifier m_notifier{QSocketNotifier::Read};
};

} // namespace qd::nativeruntime
