// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/fuzz/target.h"
#include "tests/unit/units/engine/world.h"

namespace qd::fuzz {
namespace {

using namespace units;
using namespace units::test;

const QString kUnit = QStringLiteral("a.service");

/// Datagrams of a service to its NOTIFY_SOCKET, with a zero byte between two, while it starts,
/// runs, reloads and ends.
Finding hearService(const QByteArray &input)
{
    World w;
    w.file(
        kUnit, "Type=notify\nNotifyAccess=all\nExecStart=/bin/parent\nExecReload=/bin/true\n"
               "WatchdogSec=5\nTimeoutStartSec=20\nTimeoutStopSec=10\n");
    w.start(kUnit);
    QByteArray way;
    int heard = 0;
    for (const QByteArray &datagram : input.split('\0').mid(0, 20)) {
        w.notify(kUnit, datagram);
        const qint32 main = w.mainPid(kUnit);
        if (main != 0 && !w.driver.running.contains(main))
            return {QStringLiteral("the main process is %1, which is none of its").arg(main), {}};
        way += w.unit(kUnit).sub.toLatin1() + ' ';
        if (++heard % 4 == 0)
            w.advance(1000);
        if (heard == 7)
            w.reload(kUnit);
    }
    // Whatever it has said: it can be stopped.
    w.stop(kUnit);
    w.advance(60'000);
    const QString state = w.state(kUnit);
    const QStringList ends{
        QStringLiteral("gone"), QStringLiteral("inactive/dead"), QStringLiteral("failed/failed")};
    if (!w.driver.running.isEmpty() || !ends.contains(state))
        return {QStringLiteral("it cannot be stopped: %1").arg(state), {}};
    return {{}, way + state.toLatin1()};
}

QByteArrayList datagrams()
{
    return {
        QByteArrayLiteral("READY=1\nSTATUS=up\0WATCHDOG=1\0RELOADING=1\0READY=1\0STOPPING=1"),
        QByteArrayLiteral(
            "MAINPID=102\nREADY=1\0MAINPID=101\0STATUS=\xff\xfe\0RELOADING=1\0STOPPING=1"),
        "EXTEND_TIMEOUT_USEC=1000000\nERRNO=2\nBUSERROR=a.b\nWATCHDOG_USEC=1\nWATCHDOG=trigger\n"
        "FDSTORE=1\nFDNAME=a\nMAINPID=-1\nMAINPID=99999999999999999999\n=\n\nREADY"};
}

} // namespace

Target notificationTarget()
{
    return {"notification", datagrams, hearService};
}

} // namespace qd::fuzz
