// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/log_sockets.h"

#include "shared/base/log.h"
#include "shared/os/unix_address.h"

#include "shared/os/files.h"
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QSocketNotifier>
#include <QTimer>
#include <QUuid>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd {

namespace {

constexpr qsizetype kUsualDatagram = 64 * 1024;
constexpr qsizetype kMostMessage = 4 * 1024 * 1024; ///< in a datagram or in a file
constexpr qsizetype kStreamRead = 8 * 1024;
constexpr int kReadsAtOnce = 64; ///< of a stream
constexpr size_t kMostStreams = 4096;
constexpr int kMostStreamsOfOne = 256; ///< of a user who is not root
constexpr int kAcceptRestMs = 1000;
constexpr qsizetype kMostLine = 48 * 1024; ///< as journald's LineMax
constexpr int kReceiveBuffer = 8 * 1024 * 1024;

/// Whether somebody has a socket there already, of whichever type.
bool isTaken(const QString &path)
{
    const auto address = unixAddress(QFile::encodeName(path));
    const int probe = address ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;
    if (probe < 0)
        return false;
    const int done = connect(probe, reinterpret_cast<const sockaddr *>(&*address), sizeof *address);
    // Of another type; connected to another.
    const bool taken = done == 0 || errno == EPROTOTYPE || errno == EPERM || errno == EAGAIN;
    ::close(probe);
    return taken;
}

/// The engine needs descriptors for more than streams.
size_t mostStreams()
{
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return kMostStreams;
    return std::min(kMostStreams, size_t(limit.rlim_cur / 2));
}

struct Received {
    ssize_t size = -1;
    ucred who{};
    std::vector<int> files;
};

/// Files come only where one is asked for; the kernel drops the others.
enum class Files { None, One };

Received receive(int file, QByteArray &bytes, Files files)
{
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred)) + CMSG_SPACE(sizeof(int))];
    iovec vector{bytes.data(), size_t(bytes.size())};
    msghdr message{};
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen =
        CMSG_SPACE(sizeof(ucred)) + (files == Files::One ? CMSG_LEN(sizeof(int)) : 0);
    Received out;
    do
        out.size = recvmsg(file, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    while (out.size < 0 && errno == EINTR);
    const bool any = out.size >= 0;
    for (cmsghdr *header = any ? CMSG_FIRSTHDR(&message) : nullptr; header;
         header = CMSG_NXTHDR(&message, header)) {
        if (header->cmsg_level != SOL_SOCKET)
            continue;
        if (header->cmsg_type == SCM_CREDENTIALS)
            memcpy(&out.who, CMSG_DATA(header), sizeof out.who);
        if (header->cmsg_type == SCM_RIGHTS) {
            out.files.resize((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
            memcpy(out.files.data(), CMSG_DATA(header), out.files.size() * sizeof(int));
        }
    }
    return out;
}

/// An entry too large for a datagram comes in a file in memory, sealed so that nobody changes it
/// while it is read.
QByteArray contentOf(int file)
{
    constexpr int kSeals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL;
    struct stat info {};
    // First of all: only a file in memory has seals, and to look at another may take for ever.
    const int seals = fcntl(file, F_GET_SEALS);
    if (seals < 0 || (seals & kSeals) != kSeals)
        return {};
    if (fstat(file, &info) != 0 || !S_ISREG(info.st_mode) || info.st_size <= 0 ||
        info.st_size > kMostMessage)
        return {};
    QByteArray out(qsizetype(info.st_size), '\0');
    const ssize_t size = pread(file, out.data(), size_t(out.size()), 0);
    return size == out.size() ? out : QByteArray();
}

QByteArray nowText()
{
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    return QByteArray::number(qint64(now.tv_sec) * 1'000'000 + now.tv_nsec / 1000);
}

} // namespace

LogSockets::LogSockets(Sender sender, Sink sink, QObject *parent)
    : QObject(parent)
    , m_sender(std::move(sender))
    , m_sink(std::move(sink))
{
}

LogSockets::~LogSockets()
{
    m_notifiers.clear();
    for (auto &[file, stream] : m_streams) {
        stream.notifier.reset();
        ::close(file);
    }
    // While they are open no other file has their inodes.
    for (const Place &place : std::as_const(m_places)) {
        struct stat info {};
        if (lstat(place.path.constData(), &info) == 0 && info.st_dev == place.device &&
            info.st_ino == place.inode)
            ::unlink(place.path.constData());
    }
    for (const int file : {m_syslog, m_native, m_listen}) {
        if (file >= 0)
            ::close(file);
    }
}

Result<int> LogSockets::listen(const QString &path, int type)
{
    const auto address = unixAddress(QFile::encodeName(path));
    if (!address)
        return fail(code::io, QStringLiteral("socket path %1 is too long").arg(path));
    ::unlink(QFile::encodeName(path).constData());
    const int file = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int on = 1;
    const bool made =
        file >= 0 && setsockopt(file, SOL_SOCKET, SO_PASSCRED, &on, sizeof on) == 0 &&
        bind(file, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) == 0 &&
        chmod(address->sun_path, 0666) == 0 &&
        (type != SOCK_STREAM || ::listen(file, SOMAXCONN) == 0);
    if (!made) {
        const Error error = errnoError("cannot create the socket " + path, errno);
        if (file >= 0)
            ::close(file);
        return fail(error);
    }
    if (type == SOCK_DGRAM &&
        setsockopt(file, SOL_SOCKET, SO_RCVBUFFORCE, &kReceiveBuffer, sizeof kReceiveBuffer) != 0)
        setsockopt(file, SOL_SOCKET, SO_RCVBUF, &kReceiveBuffer, sizeof kReceiveBuffer);
    struct stat info {};
    if (lstat(address->sun_path, &info) == 0)
        m_places.append({address->sun_path, info.st_dev, info.st_ino});
    return file;
}

Result<void> LogSockets::open(const QString &folder, const QString &devLog)
{
    const QString native = folder + QStringLiteral("/socket");
    const QString syslog = folder + QStringLiteral("/dev-log");
    const QString stream = folder + QStringLiteral("/stdout");
    for (const QString &path : {native, syslog, stream}) {
        if (isTaken(path))
            return fail(
                code::conflict, QStringLiteral("another journal is listening on %1").arg(path));
    }
    if (!QDir().mkpath(folder))
        return fail(code::io, QStringLiteral("cannot create the directory %1").arg(folder));
    struct Wanted {
        int LogSockets::*file;
        QString path;
        int type;
    };
    for (const Wanted &wanted :
         {Wanted{&LogSockets::m_native, native, SOCK_DGRAM},
          Wanted{&LogSockets::m_syslog, syslog, SOCK_DGRAM},
          Wanted{&LogSockets::m_listen, stream, SOCK_STREAM}}) {
        const auto file = listen(wanted.path, wanted.type);
        if (!file)
            return fail(file.error());
        this->*wanted.file = *file;
    }
    watch(m_native, [this] { readDatagrams(m_native, Kind::Native, kTurn); });
    watch(m_syslog, [this] { readDatagrams(m_syslog, Kind::Syslog, kTurn); });
    m_accepting = watch(m_listen, [this] { accept(); });
    if (!devLog.isEmpty())
        linkFrom(devLog, syslog);
    return {};
}

/// The link stays, as systemd's does: others with a /run of their own may share it.
void LogSockets::linkFrom(const QString &devLog, const QString &syslog)
{
    const QFileInfo link(devLog);
    if (link.isSymLink() && link.symLinkTarget() == syslog)
        return;
    if (isTaken(devLog))
        return; // a syslog daemon of its own keeps what it has
    QFile::remove(devLog);
    if (!QFile::link(syslog, devLog))
        qCWarning(lcUnits).noquote() << devLog << "cannot be linked to" << syslog;
}

QSocketNotifier *LogSockets::watch(int file, std::function<void()> read)
{
    auto notifier = std::make_unique<QSocketNotifier>(file, QSocketNotifier::Read);
    connect(notifier.get(), &QSocketNotifier::activated, this, std::move(read));
    m_notifiers.push_back(std::move(notifier));
    return m_notifiers.back().get();
}

void LogSockets::readDatagrams(int file, Kind kind, Budget budget)
{
    ++m_turn;
    while (file >= 0 && !budget.isSpent()) {
        // Who may have large datagrams sends large ones.
        const ssize_t size = recv(file, nullptr, 0, MSG_PEEK | MSG_TRUNC | MSG_DONTWAIT);
        if (size < 0)
            break;
        m_buffer.resize(std::clamp(qsizetype(size), kUsualDatagram, kMostMessage));
        const Received one =
            receive(file, m_buffer, kind == Kind::Native ? Files::One : Files::None);
        if (one.size < 0)
            break;
        // Everything in a file, or in the datagram itself.
        QByteArray content;
        if (one.files.size() == 1 && one.size == 0)
            content = contentOf(one.files.front());
        else if (one.files.empty())
            content = m_buffer.left(one.size);
        for (const int extra : one.files)
            ::close(extra);
        budget.bytes -= content.size();
        budget.messages -=
            std::max(1, content.isEmpty() ? 0 : takeDatagram(kind, content, one.who));
    }
    if (m_buffer.size() > kUsualDatagram)
        m_buffer = {};
}

/// How many entries it had.
int LogSockets::takeDatagram(Kind kind, const QByteArray &bytes, const ucred &who)
{
    const bool isNative = kind == Kind::Native;
    const QList<JournalField> speaker = speakerOf(who);
    const auto take = [&](const QList<JournalField> &fields) {
        JournalEntry entry;
        entry.fields = fields;
        entry.common = speaker;
        entry.add("_TRANSPORT", isNative ? "journal" : "syslog");
        entry.add("_SOURCE_REALTIME_TIMESTAMP", nowText());
        m_sink(std::move(entry));
    };
    if (isNative)
        return journal::readNative(bytes, take);
    take(journal::readSyslog(bytes));
    return 1;
}

/// The same list as long as it says the same.
QList<JournalField> LogSockets::speakerOf(const ucred &who)
{
    constexpr qsizetype kMostKnown = 256;
    if (m_known.size() >= kMostKnown && !m_known.contains(who.pid))
        m_known.clear();
    Known &known = m_known[who.pid];
    if (known.turn == m_turn && known.who.uid == who.uid && known.who.gid == who.gid)
        return known.fields;
    known.who = who;
    known.turn = m_turn;
    if (const QList<JournalField> fields = m_sender(who); fields != known.fields)
        known.fields = fields;
    return known.fields;
}

void LogSockets::accept()
{
    const int file = ::accept4(m_listen, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (file < 0) {
        // Who waits is still there: without a rest we would be called again and again.
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
            restAccepting();
        return;
    }
    Stream stream;
    socklen_t size = sizeof stream.who;
    if (getsockopt(file, SOL_SOCKET, SO_PEERCRED, &stream.who, &size) != 0 ||
        !mayHaveStream(stream.who.uid)) {
        ::close(file);
        return;
    }
    stream.owner = stream.who.uid;
    shutdown(file, SHUT_WR);
    stream.file = file;
    stream.id = QUuid::createUuid().toByteArray(QUuid::Id128);
    lookAtSpeaker(stream);
    stream.notifier = std::make_unique<QSocketNotifier>(file, QSocketNotifier::Read);
    connect(stream.notifier.get(), &QSocketNotifier::activated, this, [this, file] {
        const auto it = m_streams.find(file);
        Budget budget = kTurn;
        while (it != m_streams.end() && !budget.isSpent()) {
            if (!readStream(it->second, budget))
                return;
        }
    });
    m_streams.insert_or_assign(file, std::move(stream));
}

/// Until a stream ends, or others have given descriptors back.
void LogSockets::restAccepting()
{
    m_accepting->setEnabled(false);
    QTimer::singleShot(kAcceptRestMs, this, [this] { m_accepting->setEnabled(true); });
}

/// Streams that say nothing cost a descriptor: no user but root has them all.
bool LogSockets::mayHaveStream(uid_t owner) const
{
    const auto own = std::count_if(m_streams.begin(), m_streams.end(), [&](const auto &stream) {
        return stream.second.owner == owner;
    });
    return m_streams.size() < mostStreams() && (owner == 0 || own < kMostStreamsOfOne);
}

/// False when there is nothing more for now, or for ever.
bool LogSockets::readStream(Stream &stream, Budget &budget)
{
    QByteArray bytes(kStreamRead, Qt::Uninitialized);
    const Received one = receive(stream.file, bytes, Files::None);
    if (one.size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
        return false;
    if (one.size <= 0) {
        (void)takeLines(stream, true);
        drop(stream.file);
        return false;
    }
    // The descriptor may have come to another process since it was opened.
    if (one.who.pid > 0 && one.who.pid != stream.who.pid) {
        stream.who = one.who;
        lookAtSpeaker(stream);
    }
    stream.pending += bytes.left(one.size);
    budget.bytes -= one.size;
    --budget.messages;
    if (!stream.head) {
        stream.head = journal::readStreamHead(stream.pending);
        if (!stream.head && stream.pending.size() < kMostLine)
            return true;
        if (!stream.head) {
            drop(stream.file);
            return false;
        }
        stream.pending.remove(0, stream.head->size);
        lookAtSpeaker(stream); // systemd-cat is another program by now
    }
    budget.messages -= takeLines(stream, false);
    return true;
}

void LogSockets::lookAtSpeaker(Stream &stream)
{
    stream.speaker = m_sender(stream.who) +
                     QList<JournalField>{{"_TRANSPORT", "stdout"}, {"_STREAM_ID", stream.id}};
    if (stream.head && !stream.head->identifier.isEmpty())
        stream.speaker.append({"SYSLOG_IDENTIFIER", stream.head->identifier});
}

/// How many there were.
int LogSockets::takeLines(Stream &stream, bool isEnd)
{
    if (!stream.head)
        return 0;
    int count = 0;
    const auto say = [&](const QByteArray &line) {
        const journal::StreamLine read = journal::readStreamLine(*stream.head, line);
        if (read.text.isEmpty())
            return;
        JournalEntry entry;
        entry.add("MESSAGE", read.text).add("PRIORITY", QByteArray::number(read.priority));
        entry.common = stream.speaker;
        m_sink(std::move(entry));
        ++count;
    };
    qsizetype begin = 0;
    for (qsizetype end = stream.pending.indexOf('\n'); end >= 0;
         end = stream.pending.indexOf('\n', begin)) {
        say(stream.pending.mid(begin, end - begin));
        begin = end + 1;
    }
    stream.pending.remove(0, begin);
    if (isEnd || stream.pending.size() >= kMostLine) {
        say(stream.pending);
        stream.pending.clear();
    }
    return count;
}

/// It may be what calls us.
void LogSockets::drop(int file)
{
    const auto it = m_streams.find(file);
    it->second.notifier->setEnabled(false);
    it->second.notifier.release()->deleteLater();
    m_streams.erase(it);
    ::close(file);
    m_accepting->setEnabled(true);
}

void LogSockets::drain()
{
    // Who writes without an end is not waited for.
    readDatagrams(m_native, Kind::Native, kDrain);
    readDatagrams(m_syslog, Kind::Syslog, kDrain);
    Budget left = kDrain;
    for (auto it = m_streams.begin(); it != m_streams.end();) {
        Stream &stream = (it++)->second; // it may be dropped
        for (int i = 0; i < kReadsAtOnce && !left.isSpent() && readStream(stream, left); ++i) {
        }
    }
}

} // namespace qd
