// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/shared_spaces.h"

#include <QFile>
#include <cerrno>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace qd::units {

namespace {

void raiseLoopback()
{
    const int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq request{};
    request.ifr_name[0] = 'l';
    request.ifr_name[1] = 'o';
    request.ifr_flags = IFF_UP;
    (void)ioctl(socket, SIOCSIFFLAGS, &request);
    close(socket);
}

/// A thread may have a namespace of its own; what it opens there outlives it.
int makeSpace(int kind)
{
    int file = -1;
    int error = 0;
    std::thread maker([kind, &file, &error] {
        const bool isNetwork = kind == CLONE_NEWNET;
        if (unshare(kind) == 0) {
            if (isNetwork)
                raiseLoopback();
            file = open(
                isNetwork ? "/proc/thread-self/ns/net" : "/proc/thread-self/ns/ipc",
                O_RDONLY | O_CLOEXEC);
        }
        error = errno;
    });
    maker.join();
    errno = error;
    return file;
}

const QString kSpace = QStringLiteral("space/"); ///< in the store: who began it, a slash, its kind

QString nameOf(const QString &beginner, int kind)
{
    return kSpace + beginner + u'/' + QString::number(kind);
}

} // namespace

SharedSpaces::~SharedSpaces()
{
    for (const auto &[unit, shared] : m_shared) {
        for (const auto &[kind, file] : shared.spaces)
            close(file);
    }
}

void SharedSpaces::keep(const QString &folder)
{
    m_old = m_notes.open(folder);
}

bool SharedSpaces::isOne(const DescriptorStore::Kept &kept)
{
    return kept.name.startsWith(kSpace);
}

void SharedSpaces::takeOver(const DescriptorStore::Kept &kept)
{
    const QString beginner = kept.name.section(u'/', 1, 1);
    const int kind = kept.name.section(u'/', 2).toInt();
    m_shared[beginner].spaces.insert_or_assign(kind, kept.file);
    m_store.keep(kept.name, {}, kept.file);
}

QString SharedSpaces::takeOver(const QString &unit)
{
    const QByteArray beginner = m_old.take(unit);
    if (!beginner.isEmpty())
        add(unit, QString::fromUtf8(beginner));
    return m_beginners.value(unit, unit);
}

void SharedSpaces::forgetOld()
{
    for (const QString &unit : m_old.keys())
        m_notes.remove(unit);
    m_old.clear();
    QStringList unused;
    for (const auto &[beginner, shared] : m_shared) {
        if (shared.units.isEmpty())
            unused.append(beginner);
    }
    for (const QString &beginner : unused)
        forget(beginner);
}

void SharedSpaces::add(const QString &unit, const QString &beginner)
{
    m_beginners.insert(unit, beginner);
    m_shared[beginner].units.insert(unit);
}

QString SharedSpaces::enter(const QString &unit, const QStringList &others)
{
    if (const QString known = m_beginners.value(unit); !known.isEmpty())
        return known;
    QString beginner = unit;
    for (const QString &other : others) {
        if (m_beginners.contains(other)) {
            beginner = m_beginners.value(other);
            break;
        }
    }
    m_old.remove(unit);
    add(unit, beginner);
    m_notes.write(unit, beginner.toUtf8());
    return beginner;
}

int SharedSpaces::space(const QString &beginner, int kind, const QString &path)
{
    std::map<int, int> &spaces = m_shared[beginner].spaces;
    const auto found = spaces.find(kind);
    if (found != spaces.end() && path.isEmpty())
        return found->second;
    const int file = path.isEmpty()
                         ? makeSpace(kind)
                         : open(QFile::encodeName(path).constData(), O_RDONLY | O_CLOEXEC);
    const int error = errno;
    if (found != spaces.end()) // what is at the path may be another one by now
        close(found->second);
    spaces.erase(kind);
    if (file >= 0) {
        spaces.emplace(kind, file);
        m_store.keep(nameOf(beginner, kind), {}, file);
    }
    errno = error;
    return file;
}

QString SharedSpaces::leave(const QString &unit)
{
    const QString beginner = m_beginners.take(unit);
    const auto shared = m_shared.find(beginner);
    if (shared == m_shared.end())
        return unit; // it had nothing to share
    m_notes.remove(unit);
    shared->second.units.remove(unit);
    if (!shared->second.units.isEmpty())
        return {};
    forget(beginner);
    return beginner;
}

void SharedSpaces::forget(const QString &beginner)
{
    for (const auto &[kind, file] : m_shared[beginner].spaces) {
        m_store.drop(nameOf(beginner, kind));
        close(file);
    }
    m_shared.erase(beginner);
}

} // namespace qd::units
