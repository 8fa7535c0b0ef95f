// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/staleness_model.h"

#include "console/client/api/quorum_watch.h"

namespace qd::models {

using session::Staleness;

void StalenessModel::setClient(session::Client *client)
{
    disconnect(m_updates);
    if (client) {
        const auto *watch = &session::QuorumWatch::attach(*client, m_clock);
        m_updates = connect(watch, &session::QuorumWatch::changed, this, [this, watch] {
            m_value = watch->staleness();
            Q_EMIT changed();
        });
    }
    m_value = {};
    Q_EMIT changed();
}

Staleness StalenessModel::ofNode(const QString &nodeId) const
{
    if (m_value.cause == Staleness::Cause::Disconnected)
        return m_value;
    const Staleness silence{Staleness::Cause::None, 0, m_value.status};
    const auto seconds = silence.ageOf(nodeId);
    return seconds ? Staleness{Staleness::Cause::Disconnected, *seconds, {}} : Staleness();
}

QString StalenessModel::ageText() const
{
    return isStale() ? session::lastKnownText(m_value.seconds) : QString();
}

} // namespace qd::models
