// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "shared/base/single_shot_timer.h"

namespace qd::models {

/// Whether the user may do something with Kubernetes objects. The server enforces that in any
/// case, so an action counts as allowed until a review has refused it.
class Permission : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    /// With several, comma-separated, one has to allow it. Empty: all of the user's.
    Q_PROPERTY(QString ns MEMBER m_namespace NOTIFY questionChanged)
    Q_PROPERTY(QString verb MEMBER m_verb NOTIFY questionChanged)
    /// PLURAL[.GROUP][/SUBRESOURCE]. A built-in kind may replace the plural.
    Q_PROPERTY(QString resource MEMBER m_resource NOTIFY questionChanged)
    /// Of one object. Optional.
    Q_PROPERTY(QString name MEMBER m_name NOTIFY questionChanged)
    Q_PROPERTY(bool allowed READ isAllowed NOTIFY changed)
    /// Empty if it is allowed.
    Q_PROPERTY(QString reason READ reason NOTIFY changed)
    /// Those of `ns` in which it is allowed. Empty for a user of the whole cluster.
    Q_PROPERTY(QStringList namespaces MEMBER m_allowedIn NOTIFY changed)
public:
    explicit Permission(QObject *parent = nullptr);

    bool isAllowed() const { return reason().isEmpty(); }
    QString reason() const;

Q_SIGNALS:
    void questionChanged();
    void changed();

private:
    void setClient(qd::session::Client *client) override;
    void review();
    bool onlyReads() const;

    session::Client *m_client = nullptr;
    QString m_namespace;
    QString m_verb = QStringLiteral("patch");
    QString m_resource = QStringLiteral("deployments.apps");
    QString m_name;
    QStringList m_asked;
    QStringList m_allowedIn;
    std::unique_ptr<QObject> m_reviews;
    SingleShotTimer m_reviewSoon{[this] { review(); }};
};

} // namespace qd::models
