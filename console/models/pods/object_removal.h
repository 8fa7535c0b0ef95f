// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

namespace qd::models {

/// Deletes objects of a PodsModel, and offers to recreate those that no controller would.
class ObjectRemoval : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel)
public:
    using QObject::QObject;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);

    /// Records the objects as they are now, so that confirm() spares a later one of the same name.
    Q_INVOKABLE void prepare(const QStringList &keys);
    Q_INVOKABLE void confirm();
    /// The number of objects that are still to be deleted or recreated.
    Q_INVOKABLE int pending() const { return m_pending; }

    /// The manifest that recreates `object`; empty if it has a controller, is a Job, which would
    /// run again, or had contents that a manifest does not bring back.
    static QJsonObject restorableManifest(QJsonObject object);

private:
    Task<> removeAll(kubeclient::Client client, QList<QJsonObject> objects);
    Task<> restoreAll(kubeclient::Client client, std::shared_ptr<QList<QJsonObject>> manifests);
    void offerUndo(const QString &label, const QList<QJsonObject> &manifests);

    QPointer<PodsModel> m_model;
    QList<QJsonObject> m_prepared;
    QHash<QString, kube::Resource> m_types; ///< of the prepared objects, by kind
    QStringList m_missing;
    int m_pending = 0;
    int m_connection = 0; ///< counts the model's connections; an undo belongs to one of them
};

} // namespace qd::models
