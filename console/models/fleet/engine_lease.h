// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/base/clock.h"
#include "shared/protocol/model/store_entry.h"

#include <QPointer>
#include <QTimer>
#include <qqmlregistration.h>

namespace qd::models {

/// Which machine's engine places the units now, and for how long it may: fleet's lease, a key that
/// it renews (F71). It is read only while somebody looks.
class EngineLease : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString machineId READ machineId NOTIFY changed)
    Q_PROPERTY(int secondsLeft READ secondsLeft NOTIFY changed)
public:
    explicit EngineLease(const Clock &clock, QObject *parent = nullptr);

    /// Null: nobody looks any more.
    void watch(session::Client *client);
    /// Empty: no engine has it, and units stay where they are.
    QString machineId() const { return m_machineId; }
    int secondsLeft() const;

Q_SIGNALS:
    void changed();

private:
    void take(const QList<QCborMap> &rows);
    void take(const StoreEntry &entry);
    void forget();
    void tick();

    const Clock &m_clock;
    std::unique_ptr<session::Subscription> m_source;
    QPointer<session::Client> m_client;
    bool m_isReading = false;
    QTimer m_second;
    QString m_machineId;
    qint64 m_endsMs = 0;
};

} // namespace qd::models
