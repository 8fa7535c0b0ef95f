// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/monitor_link.h"

#include "agent/containers/native/monitor/protocol.h"
#include "shared/os/files.h"

#include <sys/stat.h>

namespace qd::nativeruntime {
namespace {

FileDescriptor openFifo(const QString &directory, const char *name, int mode)
{
    return openFile(directory + u'/' + QLatin1String(name), mode | O_NONBLOCK);
}

} // namespace

MonitorLink::MonitorLink(QString bundleDirectory)
    : m_bundleDirectory(std::move(bundleDirectory))
{
    // A FIFO without a writer becomes readable only after it has had one.
    connect(&m_notifier, &QSocketNotifier::activated, this, [this] {
        if (!drainEvents())
            close();
        Q_EMIT changed();
    });
}

bool MonitorLink::open()
{
    close();
    m_events = openFifo(m_bundleDirectory, monitor::kEventsFifo, O_RDONLY);
    if (!m_events.isValid())
        return false;
    m_notifier.setSocket(m_events.get());
    m_notifier.setEnabled(true);
    return drainEvents();
}

void MonitorLink::close()
{
    m_notifier.setEnabled(false);
    m_events.reset();
}

void MonitorLink::send(const QByteArray &command) const
{
    // O_RDWR, so that a missing reader causes no SIGPIPE.
    const FileDescriptor control = openFifo(m_bundleDirectory, monitor::kControlFifo, O_RDWR);
    std::ignore = writeAll(control.get(), command + '\n');
}

Result<FileDescriptor> MonitorLink::createOutput() const
{
    const QString path = m_bundleDirectory + u'/' + QLatin1String(monitor::kOutputFifo);
    unlink(path.toStdString().c_str());
    if (mkfifo(path.toStdString().c_str(), 0600) != 0)
        return systemError(u"Cannot create", path);
    FileDescriptor fifo = openFifo(m_bundleDirectory, monitor::kOutputFifo, O_RDONLY);
    if (!fifo.isValid())
        return systemError(u"Cannot open", path);
    return fifo;
}

FileDescriptor MonitorLink::openInput() const
{
    return openFifo(m_bundleDirectory, monitor::kInputFifo, O_WRONLY);
}

/// Returns whether the FIFO has a writer.
bool MonitorLink::drainEvents() const
{
    char buffer[256];
    ssize_t size = 0;
    do
        size = read(m_events.get(), buffer, sizeof buffer);
    while (size > 0);
    return size < 0;
}

} // namespace qd::nativeruntime
