// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_session.h"

#include <QPointer>
#include <qqmlregistration.h>

namespace qd::models {

/// Base class of a model that its workspace creates in QML: `PodsModel { session: ... }`.
class FeatureModel : public QObject {
    Q_OBJECT
    QML_ANONYMOUS
    Q_PROPERTY(
        qd::models::ClusterSession *session READ session WRITE setSession NOTIFY sessionChanged)

public:
    using QObject::QObject;

    ClusterSession *session() const { return m_session; }
    void setSession(ClusterSession *session);

Q_SIGNALS:
    void sessionChanged();
    /// The outcome of a user action. The shell shows it as a notification.
    void done(const QString &what);
    void failed(const QString &what, const QString &why);

protected:
    /// Called with each new client, and with null before that client is destroyed. On null, the
    /// model must release its subscriptions and streams.
    virtual void setClient(qd::session::Client *client) = 0;

private:
    QPointer<ClusterSession> m_session;
};

} // namespace qd::models
