// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/feature_model.h"

namespace qd::models {

void FeatureModel::setSession(ClusterSession *session)
{
    if (session == m_session)
        return;
    if (m_session) {
        m_session->disconnect(this);
        disconnect(m_session);
        setClient(nullptr);
    }
    m_session = session;
    if (session) {
        connect(session, &ClusterSession::clientChanged, this, &FeatureModel::setClient);
        connect(this, &FeatureModel::done, session, &ClusterSession::done);
        connect(this, &FeatureModel::failed, session, &ClusterSession::failed);
        if (session->client())
            setClient(session->client());
    }
    Q_EMIT sessionChanged();
}

} // namespace qd::models
