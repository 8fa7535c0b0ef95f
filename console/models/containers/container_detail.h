// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "shared/base/single_shot_timer.h"

namespace qd::models {

/// Base class of a model that loads something about one container. It loads once the selection has
/// rested, and reloads after a restart of the container and after an outage.
class ContainerDetail : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ANONYMOUS
    /// A row of ContainerTable. While it is empty, nothing is loaded.
    Q_PROPERTY(QVariantMap container READ container WRITE setContainer NOTIFY containerChanged)
    Q_PROPERTY(bool loading READ isLoading NOTIFY statusChanged)
    Q_PROPERTY(QString errorText READ errorText NOTIFY statusChanged)
public:
    /// A change in any of the row's `reloadFields` causes a reload.
    ContainerDetail(QStringList reloadFields, QObject *parent);

    QVariantMap container() const { return m_container; }
    void setContainer(const QVariantMap &container);
    bool isLoading() const { return m_loading; }
    QString errorText() const { return m_errorText; }
    Q_INVOKABLE void reload();

Q_SIGNALS:
    void containerChanged();
    void statusChanged();

protected:
    QString field(const char *name) const;
    void setStatus(bool loading, const QString &errorText = {});
    /// Forgets the data and cancels the request.
    virtual void clear() = 0;
    virtual void load(session::Client &client) = 0;

private:
    void setClient(qd::session::Client *client) final;

    const QStringList m_reloadFields;
    session::Client *m_client = nullptr;
    QVariantMap m_container;
    SingleShotTimer m_delay;
    QString m_errorText;
    bool m_loading = false;
};

} // namespace qd::models
