// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/rsync.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/containers/native/blocking.h"
#include "shared/base/effect.h"
#include "shared/os/process.h"

#include <QDir>
#include <QRegularExpression>
#include <QScopeGuard>
#include <csignal>
#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace qd::volumes {
namespace {

constexpr int kPartialTransfer = 23;
constexpr int kFilesVanished = 24;
/// The receiver's socket, as kRemoteShell has it.
constexpr int kExtraDescriptor = 9;

constexpr const char *kSenderConfiguration = R"(
log file = /dev/null
reverse lookup = no
[volume]
path = %VOLUME%
read only = yes
use chroot = yes
munge symlinks = no
numeric ids = yes
uid = 0
gid = 0
)";
/// It exits at once, because rsync waits for its remote shell.
constexpr const char *kRemoteShell = "--rsh=sh -c 'exec 8<&0; cat <&8 >&9 & cat <&9 &'";

QStringList rsyncEnvironment()
{
    return {"PATH=/usr/bin:/bin", "LC_ALL=C"};
}

/// rsync forks, so it gets a process group.
Task<os::Output> runInGroup(os::Command command)
{
    int group = 0;
    command.started = [&group](int pid) { group = pid; };
    command.childSetup = [setup = command.childSetup] {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (setup)
            setup();
    };
    const auto killGroup = qScopeGuard([&group] {
        if (group > 0)
            kill(-group, SIGKILL);
    });
    co_return co_await os::run(command);
}

tl::unexpected<Error> exitFailure(const QString &program, const os::Output &output)
{
    const QString cause = QString::fromUtf8(output.errors).trimmed().section(u'\n', 0, 0);
    return fail(
        code::io, QStringLiteral("%1 exited with status %2. %3")
                      .arg(program, QString::number(output.exitCode), cause)
                      .trimmed());
}

/// rsync does not separate files that were linked during an earlier pass and no longer are.
Task<> removeHardLinks(QString directory)
{
    os::Command command{{"find", ".", "!", "-type", "d", "-links", "+1", "-delete"}};
    command.directory = std::move(directory);
    QD_CO_TRY_ASSIGN(output, co_await os::run(command));
    if (output->exitCode != 0)
        co_return exitFailure("find", *output);
    co_return {};
}

/// rsync treats a backslash as an escape only in a pattern that has a wildcard.
QString literalPattern(QString path)
{
    static const QRegularExpression wildcard(R"([*?[])");
    static const QRegularExpression special(R"(([*?[\\]))");
    return path.contains(wildcard) ? path.replace(special, R"(\\1)") : path;
}

QStringList exactCopyCommand()
{
    return {"rsync",         "--archive", "--hard-links",      "--acls", "--xattrs", "--sparse",
            "--numeric-ids", "--delete",  "--modify-window=-1"};
}

} // namespace

QD_EFFECT Task<> sendDirectory(int socket, QString directory, QString runDirectory)
{
    const QString configuration = runDirectory + "/rsyncd.conf";
    QD_CO_TRY(nativeruntime::writeFile(configuration, kSenderConfiguration));
    os::Command command{{"rsync", "--server", "--daemon", "--config=" + configuration, "."}};
    command.environment = rsyncEnvironment() << "VOLUME=" + QDir::cleanPath(directory);
    command.childSetup = [socket] {
        dup2(socket, STDOUT_FILENO);
        dup2(socket, STDIN_FILENO);
    };
    QD_CO_TRY_ASSIGN(output, co_await runInGroup(command));
    // rsync reports errors of single files to the receiver, which handles them.
    if (output->exitCode != 0 && output->exitCode != kPartialTransfer &&
        output->exitCode != kFilesVanished)
        co_return exitFailure("rsync", *output);
    co_return {};
}

QD_EFFECT Task<> receiveDirectory(int socket, QString directory, bool isLast, bool isImage)
{
    os::Command command{exactCopyCommand() << "--blocking-io" << kRemoteShell};
    if (isLast) {
        // Neither the size nor the time shows every change, such as one through a memory map.
        command.arguments << "--checksum";
        QD_CO_TRY(co_await removeHardLinks(directory));
    }
    command.arguments += QStringList{"source::volume/", "."};
    command.directory = directory;
    command.environment = rsyncEnvironment();
    command.childSetup = [socket] { fcntl(dup2(socket, kExtraDescriptor), F_SETFD, 0); };
    command.check = [=] {
        return isImage ? Result<void>() : control::checkFreeSpace(directory, 0);
    };
    QD_CO_TRY_ASSIGN(output, co_await runInGroup(command));
    const bool hasFailedHere =
        output->errors.contains("[receiver]") || output->errors.contains("[generator]");
    const bool hasSourceChanged = output->exitCode == kFilesVanished ||
                                  (output->exitCode == kPartialTransfer && !hasFailedHere);
    if (output->exitCode != 0 && (isLast || !hasSourceChanged))
        co_return exitFailure("rsync", *output);
    co_return command.check();
}

QD_EFFECT Task<> mirrorDirectory(QString source, QString target, QStringList kept)
{
    os::Command command{exactCopyCommand() << "--checksum"};
    for (const QString &path : std::as_const(kept))
        command.arguments << "--exclude=/" + literalPattern(path);
    command.arguments << QDir(source).absolutePath() + u'/' << ".";
    command.directory = target;
    command.environment = rsyncEnvironment();
    command.check = [target] { return control::checkFreeSpace(target, 0); };
    QD_CO_TRY_ASSIGN(output, co_await runInGroup(command));
    if (output->exitCode != 0)
        co_return exitFailure("rsync", *output);
    co_return {};
}

} // namespace qd::volumes
