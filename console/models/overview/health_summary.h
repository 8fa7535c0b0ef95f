// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/collection_mirror.h"
#include "console/models/common/visible_model.h"
#include "shared/protocol/model/health_problem.h"

namespace qd::models {

/// The numbers of problems that the agent reports, for a cluster's tab.
class HealthSummary : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool loading MEMBER m_isLoading NOTIFY changed)
    /// The agent or the capture has no health model.
    Q_PROPERTY(bool unsupported MEMBER m_unsupported NOTIFY changed)
    Q_PROPERTY(int errors MEMBER m_errors NOTIFY changed)
    Q_PROPERTY(int warnings MEMBER m_warnings NOTIFY changed)
    Q_PROPERTY(int unchecked MEMBER m_unchecked NOTIFY changed)

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;

    bool m_isLoading = true;
    bool m_unsupported = false;
    int m_errors = 0;
    int m_warnings = 0;
    int m_unchecked = 0;
    CollectionMirror<HealthProblem> m_health;
    QMetaObject::Connection m_reconnection;
};

} // namespace qd::models
