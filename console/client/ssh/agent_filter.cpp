// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/agent_filter.h"

#include "shared/os/files.h"

#include <QDataStream>
#include <QFile>
#include <QtEndian>
#include <array>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>

namespace qd::ssh {
namespace {

constexpr quint8 kIdentitiesAnswer = 12;
constexpr quint32 kMaxAgentMessageBytes = 256 << 10; // as in OpenSSH

QByteArray bigEndianCount(qsizetype count)
{
    QByteArray bytes(4, 0);
    qToBigEndian(quint32(count), bytes.data());
    return bytes;
}

QByteArray sshString(const QByteArray &bytes)
{
    return bigEndianCount(bytes.size()) + bytes;
}

/// Empty at the end of the stream.
QByteArray receiveAgentMessage(const FileDescriptor &socket)
{
    const QByteArray head = readUpTo(socket.get(), 4);
    const quint32 size = head.size() == 4 ? qFromBigEndian<quint32>(head.constData()) : 0;
    return size <= kMaxAgentMessageBytes ? readUpTo(socket.get(), size) : QByteArray();
}

bool sendAgentMessage(const FileDescriptor &socket, const QByteArray &message)
{
    const QByteArray framed = sshString(message);
    return !message.isEmpty() &&
           ::send(socket.get(), framed.constData(), framed.size(), MSG_NOSIGNAL) == framed.size();
}

} // namespace

QByteArray selectAgentKeys(const QByteArray &message, const KeySelection &selection)
{
    QDataStream in(message);
    quint8 type = 0;
    quint32 count = 0;
    in >> type >> count;
    QByteArrayList first;
    QByteArrayList others;
    for (; type == kIdentitiesAnswer && count > 0 && in.status() == QDataStream::Ok; --count) {
        QByteArray key;
        QByteArray comment;
        in >> key >> comment;
        // A certificate contains the fields of its key too.
        const auto matches = [&key](const QByteArray &fields) { return key.contains(fields); };
        (std::ranges::any_of(selection.preferred, matches) ? first : others)
            .append(sshString(key) + sshString(comment));
    }
    if (type != kIdentitiesAnswer || in.status() != QDataStream::Ok)
        return message;
    if (!selection.isExclusive)
        first += others;
    return message.left(1) + bigEndianCount(first.size()) + first.join();
}

Result<FileDescriptor> connectToAgent(const QString &path, const KeySelection &selection)
{
    sockaddr_un address{.sun_family = AF_UNIX};
    qstrncpy(address.sun_path, QFile::encodeName(path).constData(), sizeof address.sun_path);
    FileDescriptor agent(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    std::array ends{-1, -1};
    if (::connect(agent.get(), reinterpret_cast<sockaddr *>(&address), sizeof address) != 0 ||
        ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return systemError(u"cannot connect to ssh-agent at", path);
    std::thread([agent = std::move(agent), client = FileDescriptor(ends[1]), selection] {
        while (sendAgentMessage(agent, receiveAgentMessage(client)) &&
               sendAgentMessage(client, selectAgentKeys(receiveAgentMessage(agent), selection))) {
        }
    }).detach();
    return FileDescriptor(ends[0]);
}

} // namespace qd::ssh
