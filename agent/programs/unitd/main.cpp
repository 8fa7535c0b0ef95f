// SPDX-License-Identifier: GPL-3.0-or-later
// quarterdeck-unitd: the unit engine of a node, a process of its own so that workloads outlive the
// agent (architecture.md 2).
#include "agent/units/unitd/daemon.h"
#include "agent/units/unitd/host_service.h"
#include "agent/units/unitd/verify.h"
#include "shared/base/build_version.h"
#include "shared/base/crash_report.h"
#include "shared/base/locale_warning.h"
#include "shared/base/log.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/open_files.h"
#include "shared/os/stop_signals.h"

#include <QCoreApplication>
#include <cstdio>
#include <fcntl.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

namespace {

/// The three standard streams are always open, so that no file of ours comes to stand for one.
void openStandardStreams()
{
    int fd = 0;
    do
        fd = open("/dev/null", O_RDWR);
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd > STDERR_FILENO)
        close(fd);
}

/// Returns the exit status.
int reexecute(const QString &runDirectory)
{
    const auto version = qd::units::reexecuteEngine(runDirectory + QStringLiteral("/unitd.sock"));
    if (version && version->endsWith(u' ' + qd::runningVersion() + u')'))
        return 0;
    const QString why = version ? QStringLiteral("the unit engine still runs %1").arg(*version)
                                : version.error().text();
    fprintf(stderr, "quarterdeck-unitd: %s\n", qPrintable(why));
    return 1;
}

} // namespace

int main(int argc, char **argv)
{
    qd::ignoreLocaleWarning();
    openStandardStreams();
    qd::filterTerminalOutput();
    // A process group of its own: the kernel's automounter lets its members through to the place.
    (void)setpgid(0, 0);
    qd::reportCrashes();
    // QtDBus lets go of a bus that refuses it (too many clients, no answer) without closing the
    // connection, for which libdbus would end this process.
    qputenv("DBUS_FATAL_WARNINGS", "0");
    qd::logOnOneLine();
    if (const auto room = qd::makeRoomForOpenFiles(); !room)
        qCWarning(lcUnits).noquote() << room.error().text();
    QCoreApplication app(argc, argv);
    qd::StopSignals signalsOfStop;
    QCoreApplication::setApplicationName(QStringLiteral("quarterdeck-unitd"));
    QCoreApplication::setApplicationVersion(qd::runningVersion());
    const auto options = qd::units::parseDaemonOptions(QCoreApplication::arguments().mid(1));
    if (!options) {
        fprintf(stderr, "quarterdeck-unitd: %s\n", qPrintable(options.error().text()));
        return 2;
    }
    if (options->help || options->version) {
        const QString version = QStringLiteral("quarterdeck-unitd %1\n").arg(qd::runningVersion());
        printf("%s", qPrintable(options->help ? qd::units::daemonHelp() : version));
        return 0;
    }
    if (options->reexec)
        return reexecute(options->run);
    if (!options->verify.isEmpty()) {
        const auto verdict = qd::units::verifyFiles(options->verify, options->unitPaths);
        for (const QString &line : verdict.lines)
            fprintf(stderr, "%s\n", qPrintable(line));
        return verdict.isFatal ? 1 : 0;
    }
    qd::units::Daemon daemon(*options);
    QObject::connect(
        &daemon, &qd::units::Daemon::ended, &app, &QCoreApplication::quit, Qt::QueuedConnection);
    QObject::connect(&signalsOfStop, &qd::StopSignals::asked, &daemon, &qd::units::Daemon::stop);
    if (const auto started = daemon.start(); !started) {
        fprintf(stderr, "quarterdeck-unitd: %s\n", qPrintable(started.error().text()));
        return started.error().code == qd::code::conflict ? 3 : 1;
    }
    sd_notify(0, "READY=1");
    const int status = QCoreApplication::exec();
    sd_notify(0, "STOPPING=1");
    return status;
}
