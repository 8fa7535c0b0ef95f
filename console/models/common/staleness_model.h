// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/staleness.h"
#include "console/client/session/client.h"
#include "shared/base/clock.h"

#include <QObject>
#include <qqmlregistration.h>

namespace qd::models {

/// Whether the state in the window is current. The shell's banner and status colours follow it.
class StalenessModel : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by the session")
    Q_PROPERTY(bool stale READ isStale NOTIFY changed)
    Q_PROPERTY(bool noQuorum READ hasNoQuorum NOTIFY changed)
    Q_PROPERTY(QString noQuorumDetail READ noQuorumDetail NOTIFY changed)
    Q_PROPERTY(QString ageText READ ageText NOTIFY changed)

public:
    explicit StalenessModel(const Clock &clock)
        : m_clock(clock)
    {
    }

    /// Call it before any model subscribes, so that the first report precedes their rows.
    void setClient(session::Client *client);
    const Clock &clock() const { return m_clock; }
    const session::Staleness &value() const { return m_value; }
    /// The staleness of what one node reports about itself, which does not depend on a quorum.
    session::Staleness ofNode(const QString &nodeId) const;

    /// All replicated state is stale: there is no quorum or no connection.
    bool isStale() const { return m_value.isTotal(); }
    bool hasNoQuorum() const { return m_value.cause == session::Staleness::Cause::NoQuorum; }
    QString noQuorumDetail() const { return session::noQuorumDetail(m_value); }
    /// "last known 12 s ago" while stale; otherwise empty.
    QString ageText() const;

Q_SIGNALS:
    void changed();

private:
    const Clock &m_clock;
    QMetaObject::Connection m_updates;
    session::Staleness m_value;
};

} // namespace qd::models
