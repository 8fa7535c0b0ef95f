// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/output_stream.h"

#include "agent/units/driver/exec/plan.h"
#include "agent/units/driver/proc.h"
#include "shared/base/log_line.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QCborArray>
#include <QElapsedTimer>
#include <QFileInfo>
#include <QUuid>
#include <array>
#include <cerrno>
#include <cstring>
#include <sys/socket.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr size_t kReadBytes = 64 * 1024;
constexpr qsizetype kMostLine = 48 * 1024; ///< as journald's LineMax
/// A stream that says much is read this often, and not at each line: so that a thousand lines cost
/// little more than one.
constexpr int kRestMs = 10;
constexpr qint64 kTurnMs = 2;                 ///< then the others have theirs
constexpr int kBufferBytes = 8 * 1024 * 1024; ///< what a service may say before it has to wait
constexpr int kReadsToDrain = 2 * kBufferBytes / int(kReadBytes);
constexpr qsizetype kMostName = 15; ///< of a process in the kernel
constexpr int kDebug = 7;
constexpr qsizetype kFirstField = 7; ///< in what is said about a stream

QByteArray baseName(const QByteArray &path)
{
    return path.mid(path.lastIndexOf('/') + 1);
}

void add(QList<JournalField> &fields, const QByteArray &name, const QByteArray &value)
{
    if (!value.isEmpty())
        fields.append(JournalField{name, value});
}

/// The program's own path; empty when the kernel would run another one for it (a script).
QByteArray programOf(const unitfile::Command &command, const QStringList &folders)
{
    QString path = command.path;
    if (!path.contains(QLatin1Char('/'))) {
        for (const QString &folder : folders) {
            if (QFileInfo::exists(folder + QLatin1Char('/') + path)) {
                path = folder + QLatin1Char('/') + path;
                break;
            }
        }
    }
    return QFile::encodeName(QFileInfo(path).canonicalFilePath());
}

} // namespace

OutputStream::OutputStream(const SpawnRequest &request, JournalSink *sink, QObject *parent)
    : QObject(parent)
    , m_sink(sink)
    , m_group(request.controlGroup)
    , m_program(programOf(request.command, programFolders(request.exec)))
    , m_priority(request.exec.syslogLevel)
    , m_mostPriority(request.exec.logLevelMax < 0 ? kDebug : request.exec.logLevelMax)
    , m_levelPrefix(request.exec.syslogLevelPrefix)
{
    QByteArray identifier = request.exec.syslogIdentifier.toUtf8();
    if (identifier.isEmpty())
        identifier = baseName(request.command.path.toUtf8());
    add(m_fixed, "SYSLOG_IDENTIFIER", identifier);
    add(m_fixed, "SYSLOG_FACILITY", QByteArray::number(request.exec.syslogFacility));
    add(m_fixed, "_TRANSPORT", "stdout");
    add(m_fixed, "_STREAM_ID", QUuid::createUuid().toByteArray(QUuid::Id128));
    add(m_fixed, "_SYSTEMD_CGROUP", request.controlGroup.toUtf8());
    add(m_fixed, "_SYSTEMD_UNIT", request.unit.toUtf8());
    add(m_fixed, "_SYSTEMD_SLICE", request.slice.toUtf8());
    add(m_fixed, "_SYSTEMD_INVOCATION_ID", request.invocationId.toUtf8());
    for (const QByteArray &field : request.exec.logExtraFields)
        add(m_fixed, field.left(field.indexOf('=')), field.mid(field.indexOf('=') + 1));
}

OutputStream::OutputStream(const QByteArray &about, int file, JournalSink *sink, QObject *parent)
    : QObject(parent)
    , m_sink(sink)
    , m_fd(file)
{
    const QCborArray all = QCborValue::fromCbor(about).toArray();
    m_group = all.at(0).toString();
    m_program = all.at(1).toByteArray();
    m_priority = int(all.at(2).toInteger());
    m_mostPriority = int(all.at(3).toInteger());
    m_levelPrefix = all.at(4).toBool();
    m_pending = all.at(5).toByteArray();
    m_writerPid = pid_t(all.at(6).toInteger());
    for (qsizetype i = kFirstField; i + 1 < all.size(); i += 2)
        m_fixed.append(JournalField{all.at(i).toByteArray(), all.at(i + 1).toByteArray()});
    watch();
}

QByteArray OutputStream::about() const
{
    QCborArray all{m_group,       m_program, m_priority,         m_mostPriority,
                   m_levelPrefix, m_pending, qint64(m_writerPid)};
    for (const JournalField &field : m_fixed) {
        all.append(field.name);
        all.append(field.value);
    }
    return QCborValue(all).toCbor();
}

QString OutputStream::id() const
{
    for (const JournalField &field : m_fixed) {
        if (field.name == "_STREAM_ID")
            return QString::fromLatin1(field.value);
    }
    return {};
}

OutputStream::~OutputStream()
{
    m_notifier.reset();
    if (m_fd >= 0)
        ::close(m_fd);
}

Result<int> OutputStream::open()
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return errnoFailure(QStringLiteral("cannot create an output stream"));
    m_fd = ends[0];
    const int on = 1;
    setsockopt(m_fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof on);
    if (setsockopt(ends[1], SOL_SOCKET, SO_SNDBUFFORCE, &kBufferBytes, sizeof kBufferBytes) != 0)
        setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &kBufferBytes, sizeof kBufferBytes);
    shutdown(m_fd, SHUT_WR);
    watch();
    return ends[1];
}

void OutputStream::pause()
{
    m_notifier->setEnabled(false);
    m_rest.stop();
}

void OutputStream::watch()
{
    m_notifier = std::make_unique<QSocketNotifier>(m_fd, QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &OutputStream::readSome);
    m_rest.setTimerType(Qt::PreciseTimer);
}

void OutputStream::readSome()
{
    QElapsedTimer turn;
    turn.start();
    Read read = readOnce();
    const bool isQuiet = read == Read::Nothing;
    while (read == Read::Some && !turn.hasExpired(kTurnMs))
        read = readOnce();
    if (read == Read::End) {
        finish();
        return;
    }
    m_notifier->setEnabled(isQuiet);
    if (!isQuiet)
        m_rest.start(kRestMs);
}

void OutputStream::drain()
{
    // Another process that goes on and on is not waited for.
    Read read = Read::Some;
    for (int i = 0; i < kReadsToDrain && m_fd >= 0 && read == Read::Some; ++i)
        read = readOnce();
    if (read == Read::End)
        logUnterminatedLine();
}

OutputStream::Read OutputStream::readOnce()
{
    char bytes[kReadBytes];
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred))];
    iovec vector{bytes, sizeof bytes};
    msghdr message{};
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    ssize_t size = 0;
    do
        size = recvmsg(m_fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    while (size < 0 && errno == EINTR);
    if (size == 0)
        return Read::End;
    if (size < 0)
        return errno == EAGAIN || errno == EWOULDBLOCK ? Read::Nothing : Read::End;
    ucred who{};
    const cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_CREDENTIALS)
        memcpy(&who, CMSG_DATA(header), sizeof who);
    take(who, QByteArrayView(bytes, size));
    return Read::Some;
}

void OutputStream::take(const ucred &who, QByteArrayView bytes)
{
    // What another process began is a line of its own.
    if (who.pid != m_writerPid && !m_pending.isEmpty()) {
        say(m_pending, "pid-change");
        m_pending.clear();
    }
    lookAtWriter(who);
    m_pending.append(bytes);
    takeLines();
}

void OutputStream::takeLines()
{
    qsizetype begin = 0;
    for (qsizetype at = 0; at < m_pending.size(); ++at) {
        const char c = m_pending.at(at);
        if (c == '\n' || c == '\0') {
            say(QByteArrayView(m_pending).sliced(begin, at - begin), c == '\0' ? "nul" : nullptr);
            begin = at + 1;
        } else if (at - begin + 1 == kMostLine) {
            say(QByteArrayView(m_pending).sliced(begin, kMostLine), "line-max");
            begin = at + 1;
        }
    }
    m_pending.remove(0, begin);
}

void OutputStream::say(QByteArrayView line, const char *lineBreak)
{
    line = withoutTrail(line);
    int priority = m_priority;
    const bool prefixed = m_levelPrefix && line.size() >= 3 && line[0] == '<' && line[2] == '>' &&
                          line[1] >= '0' && line[1] <= '7';
    if (prefixed) {
        priority = line[1] - '0';
        line = line.sliced(3);
    }
    if (line.isEmpty() || priority > m_mostPriority)
        return;
    static const std::array<QByteArray, 8> kDigits{"0", "1", "2", "3", "4", "5", "6", "7"};
    static const QByteArray kMessage = "MESSAGE";
    static const QByteArray kPriority = "PRIORITY";
    QList<JournalField> fields{
        {kMessage, line.toByteArray()}, {kPriority, kDigits.at(size_t(priority))}};
    if (lineBreak)
        fields.append(JournalField{"_LINE_BREAK", lineBreak});
    m_sink->line(fields, m_speaker);
}

/// Fresh each time: a process may have become another program since its last line.
void OutputStream::lookAtWriter(const ucred &who)
{
    const bool same = who.pid == m_writerPid;
    const QByteArray name = procFile(who.pid, "comm").trimmed();
    const QByteArray program = procProgram(who.pid);
    if (same && program.isEmpty() && !m_speaker.isEmpty())
        return; // it has ended; what was known of it stays known
    m_writerPid = who.pid;
    QList<JournalField> speaker = m_fixed;
    add(speaker, "_PID", QByteArray::number(who.pid));
    add(speaker, "_UID", QByteArray::number(who.uid));
    add(speaker, "_GID", QByteArray::number(who.gid));
    add(speaker, "_COMM", name.isEmpty() ? baseName(m_program).left(kMostName) : name);
    add(speaker, "_EXE", program.isEmpty() ? m_program : program);
    if (!program.isEmpty())
        add(speaker, "_CMDLINE", procCommandLine(who.pid));
    // The list stays the same one as long as it says the same (JournalSink::line).
    if (speaker != m_speaker)
        m_speaker = speaker;
}

void OutputStream::logUnterminatedLine()
{
    if (!m_pending.isEmpty())
        say(m_pending, "eof");
    m_pending.clear();
}

void OutputStream::finish()
{
    logUnterminatedLine();
    m_notifier->setEnabled(false);
    m_rest.stop();
    Q_EMIT ended();
}

} // namespace qd::units
