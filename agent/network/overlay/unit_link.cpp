// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/unit_link.h"

#include "shared/base/log.h"
#include "shared/os/files.h"

#include <QDir>
#include <QFile>
#include <array>
#include <cstdio>

namespace qd::network {
namespace {

/// Atomic, and without the fsync of replaceFile(), because it runs on the event loop.
void replaceRunFile(const QString &path, const QByteArray &content)
{
    QFile file(path + QStringLiteral(".new"));
    if (!file.open(QIODevice::WriteOnly | QIODevice::Unbuffered) ||
        file.write(content) != content.size() ||
        std::rename(QFile::encodeName(file.fileName()), QFile::encodeName(path)) != 0)
        qCWarning(lcNode).noquote() << "Cannot write" << path + u':' << qt_error_string(errno);
}

} // namespace

UnitLink::UnitLink(QString runDirectory)
    : m_directory(std::move(runDirectory))
{
}

void UnitLink::watch(std::function<void()> started)
{
    m_started = std::move(started);
    if (!QFile::exists(m_directory))
        return;
    m_watcher = std::make_unique<QFileSystemWatcher>(QStringList{m_directory});
    QObject::connect(
        m_watcher.get(), &QFileSystemWatcher::directoryChanged, [this] { acceptRequest(); });
    acceptRequest();
}

void UnitLink::acceptRequest()
{
    const QString request = m_directory + QStringLiteral("/overlay.request");
    if (!QFile::exists(request))
        return;
    // The unit ends when its request is gone and the status is "ready", so the order matters.
    setStatus(Status::Waiting, QStringLiteral("Starting the overlay network"));
    if (std::rename(QFile::encodeName(request), QFile::encodeName(environmentFile())) == 0)
        m_started();
}

bool UnitLink::wasStarted() const
{
    return QFile::exists(environmentFile());
}

QString UnitLink::environmentFile() const
{
    return m_directory + QStringLiteral("/overlay.started");
}

void UnitLink::setStatus(Status status, const QString &message) const
{
    static constexpr std::array words{"off ", "waiting ", "ready "};
    const QString path = m_directory + QStringLiteral("/overlay.status");
    const QByteArray line = words.at(size_t(status)) + message.simplified().toUtf8() + '\n';
    if (QFile::exists(m_directory) && readOrEmpty(path) != line)
        replaceRunFile(path, line);
}

void UnitLink::setPending(bool isPending) const
{
    const QString path = m_directory + QStringLiteral("/network/pending");
    if (!isPending)
        QFile::remove(path);
    else if (QDir().mkpath(m_directory + QStringLiteral("/network")))
        replaceRunFile(path, {});
}

} // namespace qd::network
