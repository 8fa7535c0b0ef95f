// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/enginelink/log_forwarder.h"

#include "shared/base/visible.h"
#include "shared/os/unix_address.h"

#include <QFile>
#include <QFileInfo>
#include <algorithm>
#include <cerrno>
#include <mutex>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <utility>

namespace qd::enginelink {

namespace {

constexpr qsizetype kMaxQueuedMessages = 1000;
constexpr qsizetype kMaxMessageLength = 8192;
constexpr int kMinRetryMs = 20;
constexpr int kMaxRetryMs = 2000;

// Recursive, because Qt may log a warning while a message is being queued.
std::recursive_mutex g_mutex; // guards the forwarders and their members
LogForwarder *g_toUnitEngine = nullptr;
LogForwarder *g_toJournald = nullptr;
QtMessageHandler g_previousHandler = nullptr;

int priorityOf(QtMsgType type)
{
    switch (type) {
    case QtDebugMsg:
        return LOG_DEBUG;
    case QtInfoMsg:
        return LOG_INFO;
    case QtWarningMsg:
        return LOG_WARNING;
    case QtCriticalMsg:
        return LOG_ERR;
    case QtFatalMsg:
        break;
    }
    return LOG_CRIT;
}

/// These parts of the agent have a unit of their own, so `journalctl -u` must find them there.
QByteArray unitFieldOf(const QString &message)
{
    if (message.startsWith(u"qd.update-engine: "))
        return "OBJECT_SYSTEMD_UNIT=update-engine.service\n";
    if (message.startsWith(u"qd.locksmithd: "))
        return "OBJECT_SYSTEMD_UNIT=locksmithd.service\n";
    return {};
}

/// journald's native protocol. visible() escapes line breaks, which would start another field.
QByteArray datagramOf(QtMsgType type, const QString &message)
{
    return unitFieldOf(message) +
           "SYSLOG_IDENTIFIER=quarterdeckd\nPRIORITY=" + QByteArray::number(priorityOf(type)) +
           "\nMESSAGE=" + visible(message.left(kMaxMessageLength)).toUtf8() + '\n';
}

void handleMessage(QtMsgType type, const QMessageLogContext &context, const QString &text)
{
    const QLatin1StringView category(context.category ? context.category : "default");
    if (!LogForwarder::forward(type, category + QStringLiteral(": ") + text))
        g_previousHandler(type, context, text);
}

} // namespace

LogForwarder::LogForwarder(const QString &runDirectory)
    : m_socketPath(QFile::encodeName(runDirectory + QStringLiteral("/journal/socket")))
    , m_socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0))
{
    m_retry.setSingleShot(true);
    connect(&m_retry, &QTimer::timeout, this, &LogForwarder::retry);
    const std::scoped_lock lock(g_mutex);
    if (!g_toUnitEngine && !g_toJournald)
        g_previousHandler = qInstallMessageHandler(handleMessage);
    (runDirectory == QLatin1String(kJournaldDirectory) ? g_toJournald : g_toUnitEngine) = this;
}

LogForwarder::~LogForwarder()
{
    const std::scoped_lock lock(g_mutex);
    (g_toJournald == this ? g_toJournald : g_toUnitEngine) = nullptr;
    if (!g_toUnitEngine && !g_toJournald)
        qInstallMessageHandler(g_previousHandler);
    sendQueued();
}

bool LogForwarder::forward(QtMsgType type, const QString &message)
{
    const std::scoped_lock lock(g_mutex);
    if (g_toUnitEngine)
        g_toUnitEngine->enqueue(type, message);
    if (!g_toJournald || unitFieldOf(message).isEmpty())
        return false;
    g_toJournald->enqueue(type, message);
    return true;
}

void LogForwarder::enqueue(QtMsgType type, const QString &message)
{
    if (m_queue.size() < kMaxQueuedMessages)
        m_queue.append(datagramOf(type, message));
    else
        ++m_dropped;
    if (sendQueued() == 0 || std::exchange(m_retryPending, true))
        return;
    QMetaObject::invokeMethod(
        this, [this] { m_retry.start(kMinRetryMs); }, Qt::QueuedConnection);
}

int LogForwarder::sendQueued()
{
    const auto address = unixAddress(m_socketPath);
    if (!address)
        return ENAMETOOLONG;
    while (!m_queue.isEmpty()) {
        const QByteArray &datagram = m_queue.first();
        if (::sendto(
                m_socket.get(), datagram.constData(), size_t(datagram.size()), MSG_NOSIGNAL,
                reinterpret_cast<const sockaddr *>(&*address), sizeof *address) < 0)
            return errno;
        m_queue.removeFirst();
        if (m_dropped > 0)
            m_queue.append(datagramOf(
                QtWarningMsg,
                QStringLiteral("Dropped %1 messages while the journal was unavailable")
                    .arg(std::exchange(m_dropped, 0))));
    }
    return 0;
}

void LogForwarder::retry()
{
    const std::scoped_lock lock(g_mutex);
    const int error = sendQueued();
    m_retryPending = error != 0;
    if (m_retryPending)
        m_retry.start(
            error == EAGAIN ? kMinRetryMs : std::min(2 * m_retry.interval(), kMaxRetryMs));
}

bool isStderrJournal()
{
    struct stat status = {};
    return ::fstat(STDERR_FILENO, &status) == 0 &&
           qEnvironmentVariable("JOURNAL_STREAM") ==
               QStringLiteral("%1:%2").arg(status.st_dev).arg(status.st_ino);
}

QString journalControlSocket(const QString &journalDirectory, const QString &engineSocket)
{
    if (journalDirectory.isEmpty())
        return {};
    return QFileInfo(engineSocket).path() + QStringLiteral("/journal/io.systemd.journal");
}

} // namespace qd::enginelink
