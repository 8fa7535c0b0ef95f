// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/network_namespace.h"

#include "shared/os/files.h"
#include "shared/os/process.h"
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <optional>
#include <sched.h>
#include <sys/mman.h>

namespace qd::host {

namespace {

constexpr int kIpTimeoutMs = 60'000;
constexpr const char *kCurrentNamespace = "/proc/thread-self/ns/net";

/// The namespace in which the process started. The first call precedes every change of namespace.
int homeNamespace()
{
    static const FileDescriptor home(::open(kCurrentNamespace, O_RDONLY | O_CLOEXEC));
    return home.get();
}

} // namespace

NetworkNamespace::NetworkNamespace(FileDescriptor handle)
    : m_handle(std::move(handle))
{
}

Result<NetworkNamespace> NetworkNamespace::create()
{
    if (homeNamespace() < 0 || unshare(CLONE_NEWNET) != 0)
        return errnoFailure(QStringLiteral("cannot create a network namespace"));
    auto created = current();
    leave();
    return created;
}

Result<NetworkNamespace> NetworkNamespace::open(const QString &path)
{
    FileDescriptor handle = openFile(path);
    if (!handle.isValid())
        return errnoFailure(QStringLiteral("cannot open the network namespace %1").arg(path));
    return NetworkNamespace(std::move(handle));
}

Result<NetworkNamespace> NetworkNamespace::current()
{
    return open(QLatin1StringView(kCurrentNamespace));
}

QString NetworkNamespace::path() const
{
    return QStringLiteral("/proc/%1/fd/%2").arg(getpid()).arg(descriptor());
}

bool NetworkNamespace::enter() const
{
    return homeNamespace() >= 0 && setns(descriptor(), CLONE_NEWNET) == 0;
}

void NetworkNamespace::leave()
{
    const int reason = errno; // of the call that ran inside
    if (setns(homeNamespace(), CLONE_NEWNET) != 0) {
        perror("cannot return to the host's network namespace");
        _exit(1); // every later socket would be in the wrong namespace
    }
    errno = reason;
}

Result<void> NetworkNamespace::configure(const QStringList &commands) const
{
    const FileDescriptor batch(memfd_create("ip-batch", 0)); // inherited by ip
    const QByteArray text = commands.join(u'\n').toUtf8() + '\n';
    if (!writeAll(batch.get(), text))
        return errnoFailure(QStringLiteral("cannot pass commands to ip"));
    const QStringList ip{"ip", "-batch", QStringLiteral("/proc/self/fd/%1").arg(batch.get())};
    const auto finished = call([&] { return os::runBlocking({ip, kIpTimeoutMs}); });
    QD_TRY(finished);
    if (finished->exitCode == 0)
        return {};
    // The last line is "Command failed FILE:LINE".
    const QString errors = QString::fromUtf8(finished->errors).trimmed();
    const QString command = commands.value(errors.section(u':', -1).toInt() - 1);
    return fail(
        code::io, QStringLiteral("\"ip %1\" failed: %2").arg(command, errors.section(u'\n', 0, 0)));
}

Result<void> NetworkNamespace::setSysctls(const QStringList &settings) const
{
    for (const QString &setting : settings) {
        const QString path = "/proc/sys/net/" + setting.section(u'=', 0, 0);
        const QByteArray value = setting.section(u'=', 1).toLatin1();
        if (!call([&] { return writeKernelFile(path, value); }))
            return errnoFailure(QStringLiteral("cannot set the sysctl net/%1").arg(setting));
    }
    return {};
}

} // namespace qd::host
