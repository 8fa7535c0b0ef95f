// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/unit_kill.h"

#include "agent/host/nodeunits/engine_rows.h"
#include "shared/formats/unitfile/values.h"

#include "shared/base/invalid.h"
#include "shared/os/file_descriptor.h"
#include <algorithm>
#include <cerrno>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::nodeunits {

namespace {

/// Holds on to one process, whatever becomes of its number.
class HeldProcess {
public:
    explicit HeldProcess(quint32 pid)
        : m_fd(int(syscall(SYS_pidfd_open, pid_t(pid), 0)))
    {
    }
    /// 0, or errno.
    int send(int signal) const
    {
        if (!m_fd.isValid())
            return ESRCH;
        return syscall(SYS_pidfd_send_signal, m_fd.get(), signal, nullptr, 0) == 0 ? 0 : errno;
    }

private:
    FileDescriptor m_fd;
};

Result<void> sentTo(quint32 pid, int problem)
{
    if (problem == 0)
        return {};
    if (problem == ESRCH)
        return fail(code::notFound, QStringLiteral("Process %1 has exited.").arg(pid));
    return fail(
        problem == EPERM ? code::denied : code::io,
        QStringLiteral("Cannot send a signal to process %1: %2.")
            .arg(pid)
            .arg(qt_error_string(problem)));
}

void killOne(
    const std::shared_ptr<EngineBus> &bus, const Kill &what, int signal,
    const std::function<void(const Result<void> &)> &done)
{
    // Held first, asked about then: it is the one that the engine speaks of.
    const auto held = std::make_shared<HeldProcess>(what.pid);
    bus->manager(
        QStringLiteral("GetUnitProcesses"), {what.unit},
        [bus, held, what, signal, done](const Result<QVariantList> &answer) {
            if (!answer)
                return done(fail(answer.error()));
            const QList<UnitProcess> all = processesFrom(answer->value(0));
            const bool isIts = std::any_of(all.begin(), all.end(), [&what](const auto &process) {
                return process.pid == what.pid;
            });
            if (!isIts)
                return done(fail(
                    code::notFound,
                    QStringLiteral("%1 has no process %2.").arg(what.unit).arg(what.pid)));
            done(sentTo(what.pid, held->send(signal)));
        });
}

} // namespace

void kill(
    const std::shared_ptr<EngineBus> &bus, const Kill &what,
    const std::function<void(const Result<void> &)> &done)
{
    const auto signal =
        unitfile::parseSignal(what.signal.isEmpty() ? QStringLiteral("TERM") : what.signal);
    if (!signal)
        return done(invalid(QStringLiteral("Unknown signal \"%1\".").arg(what.signal)));
    if (what.pid != 0)
        return killOne(bus, what, *signal, done);
    const QString whom = what.whom.isEmpty() ? QStringLiteral("all") : what.whom;
    bus->manager(
        QStringLiteral("KillUnit"), {what.unit, whom, qint32(*signal)},
        [bus, done](const Result<QVariantList> &answer) {
            done(answer ? Result<void>() : fail(answer.error()));
        });
}

} // namespace qd::nodeunits
