// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

namespace qd::models {

/// The kinds that the cluster of a PodsModel can list, for the user to choose from.
class KindList : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY statusChanged)
    /// Discovery is read, and repeated, only while this is true.
    Q_PROPERTY(bool active MEMBER m_active WRITE setActive NOTIFY statusChanged)
    Q_PROPERTY(QString query MEMBER m_query WRITE setQuery NOTIFY statusChanged)
    /// {id, name, apiVersion}, the best match first.
    Q_PROPERTY(QVariantList rows MEMBER m_rows NOTIFY rowsChanged)
    Q_PROPERTY(QStringList failures READ failures NOTIFY statusChanged)
    /// The first discovery since it became active is in flight.
    Q_PROPERTY(bool loading MEMBER m_loading NOTIFY statusChanged)
public:
    using QObject::QObject;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);
    void setActive(bool active);
    void setQuery(const QString &query);
    QStringList failures() const { return m_served.failures; }
    Q_INVOKABLE void choose(const QString &id);

Q_SIGNALS:
    void rowsChanged();
    void statusChanged();

private:
    void refresh();
    void updateRows();

    QPointer<PodsModel> m_model;
    kubeclient::Discovery m_served;
    TaskHandle m_task;
    SingleShotTimer m_refreshTimer{[this] { refresh(); }};
    QString m_query;
    QVariantList m_rows;
    bool m_active = false;
    bool m_loading = false;
};

} // namespace qd::models
