// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QObject>
#include <QStringList>

namespace qd {

/// A command that is to run as a unit of its own, as `systemd-run` makes it (S155 to S160).
struct UnitRun {
    Q_GADGET
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QStringList command MEMBER command)
    Q_PROPERTY(QStringList settings MEMBER settings)
    Q_PROPERTY(QStringList timer MEMBER timer)
    Q_PROPERTY(bool wait MEMBER wait)
    Q_PROPERTY(bool pipe MEMBER pipe)
    Q_PROPERTY(bool input MEMBER input)
    Q_PROPERTY(bool terminal MEMBER terminal)

public:
    QString unit;          ///< empty: a new name, run-r...service
    QStringList command;   ///< the program, which is looked for in the node's usual folders
    QStringList settings;  ///< as in a unit file: "User=nobody"
    QStringList timer;     ///< the same of a timer that starts it: "OnCalendar=daily"; empty: now
    bool wait = false;     ///< until it has ended, to say how
    bool pipe = false;     ///< waits too, and tells what it writes
    bool input = false;    ///< with `pipe`: what it reads will be sent; else that is empty
    bool terminal = false; ///< with both: all of it goes through a terminal of its own

    bool operator==(const UnitRun &) const = default;
};

/// What is heard of such a unit: its name, then what it writes, then how it has ended.
struct UnitRunNews {
    Q_GADGET
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QByteArray out MEMBER out)
    Q_PROPERTY(QByteArray err MEMBER err)
    Q_PROPERTY(qint64 wants MEMBER wants)
    Q_PROPERTY(QString result MEMBER result)
    Q_PROPERTY(qint32 status MEMBER status)
    Q_PROPERTY(qint64 ranUs MEMBER ranUs)
    Q_PROPERTY(qint64 cpuUs MEMBER cpuUs)

public:
    QString unit;
    QByteArray out;
    QByteArray err;
    qint64 wants = 0;  ///< so many bytes more of its input may be sent
    QString result;    ///< "success", "exit-code", "signal", "timeout" ...; empty until its end
    qint32 status = 0; ///< with which its program ended, or by which signal
    qint64 ranUs = 0;
    qint64 cpuUs = 0; ///< of the processor; 0: not known

    bool operator==(const UnitRunNews &) const = default;
};

} // namespace qd
