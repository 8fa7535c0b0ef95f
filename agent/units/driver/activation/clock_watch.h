// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"
#include <QObject>
#include <QString>
#include <memory>

class QSocketNotifier;

namespace qd::units {

class PathWatch;

/// Says when the wall clock is set, and when the machine is in another time zone (/etc/localtime):
/// what is due by the calendar is then due at another moment.
class ClockWatch : public QObject {
    Q_OBJECT

public:
    explicit ClockWatch(QObject *parent = nullptr);
    ~ClockWatch() override;

Q_SIGNALS:
    void clockChanged();
    void zoneChanged();

private:
    void watchZone();
    void lookAtZone();
    void arm() const;
    void readable();

    FileDescriptor m_file;
    std::unique_ptr<QSocketNotifier> m_notifier;
    std::unique_ptr<PathWatch> m_zoneWatch;
    QString m_zone;
};

} // namespace qd::units
