// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_models.h"
#include "shared/base/clock.h"

#include <QTimer>

namespace qd::models {

/// For how long each machine's presence lasts still, unless the machine renews it (F73). What time
/// it is there is told by the newest renewal, for the console's own date may be another. It counts
/// only while somebody looks.
class PresenceTimes : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int tick READ tick NOTIFY ticked)
public:
    /// Both must outlive it.
    PresenceTimes(const NodesModel &nodes, const Clock &clock, QObject *parent = nullptr);

    void setWatched(bool watched);
    /// Another number each second.
    int tick() const { return m_tick; }
    /// -1: it has none, or nothing has been heard of any machine for so long.
    Q_INVOKABLE int secondsLeft(const QString &machineId) const;

Q_SIGNALS:
    void ticked();

private:
    void hear();

    const NodesModel &m_nodes;
    const Clock &m_clock;
    QTimer m_second;
    int m_tick = 0;
    qint64 m_newestMs = 0; ///< renewal of all, by the date of the agent that tells it
    qint64 m_heardMs = 0;  ///< when that was told, by our clock
};

} // namespace qd::models
