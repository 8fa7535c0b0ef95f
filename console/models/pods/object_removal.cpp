// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/object_removal.h"

namespace qd::models {
namespace {

QString objectNameOf(const QJsonObject &object)
{
    return kube::stringAt(object, "metadata.name");
}

} // namespace

void ObjectRemoval::setModel(PodsModel *model)
{
    m_model = model;
    if (!model)
        return;
    connect(model, &PodsModel::connectionChanged, this, [this] {
        ++m_connection;
        m_pending = 0;
        prepare({});
    });
}

QJsonObject ObjectRemoval::restorableManifest(QJsonObject object)
{
    static const QStringList irreversible{
        "Job",
        "Namespace",
        "Node",
        "PersistentVolume",
        "PersistentVolumeClaim",
        "CustomResourceDefinition.apiextensions.k8s.io"};
    if (!ObjectSummary::ownerKeyOf(object).isEmpty() ||
        irreversible.contains(ObjectSummary::kindOf(object)))
        return {};
    QJsonObject metadata;
    for (const char *field : {"name", "namespace", "labels", "annotations"})
        metadata.insert(
            QLatin1String(field), object["metadata"].toObject().value(QLatin1String(field)));
    object.insert("metadata", metadata);
    object.remove("status");
    return object;
}

void ObjectRemoval::prepare(const QStringList &keys)
{
    m_prepared.clear();
    m_missing.clear();
    for (const QString &key : keys) {
        const QString kind = key.section(u'/', 0, 0);
        m_types.insert(kind, m_model->resourceNamed(kind));
        if (const QJsonObject object = m_model->find(key); !object.isEmpty())
            m_prepared.append(object);
        else
            m_missing.append(key.section(u'/', -1));
    }
}

void ObjectRemoval::confirm()
{
    if (!m_missing.isEmpty())
        Q_EMIT m_model->failed(tr("Already deleted"), std::exchange(m_missing, {}).join(", "));
    if (m_model->client())
        removeAll(*m_model->client(), std::exchange(m_prepared, {})).spawn(this, [](const auto &) {
        });
}

Task<> ObjectRemoval::removeAll(kubeclient::Client client, QList<QJsonObject> objects)
{
    const int connection = m_connection;
    QStringList deleted;
    QStringList errors;
    QList<QJsonObject> manifests;
    m_pending += int(objects.size());
    for (const QJsonObject &object : std::as_const(objects)) {
        const kube::Resource type = m_types.value(ObjectSummary::kindOf(object));
        Result<QJsonObject> whole = object;
        if (PodRows::isOutline(object) && !restorableManifest(object).isEmpty())
            whole = co_await client.getStored(object, QString());
        auto removal = client.remove(
            type, kube::stringAt(object, "metadata.namespace"), objectNameOf(object),
            kube::stringAt(object, "metadata.uid"));
        auto removed = whole.map([](const auto &) { return kubeclient::Written(); });
        if (removed) // otherwise it could not be undone
            removed = co_await removal;
        m_pending = qMax(0, m_pending - 1);
        if (!removed) {
            errors.append(objectNameOf(object) + ": " + removed.error().text());
            continue;
        }
        deleted.append(objectNameOf(object));
        if (const QJsonObject manifest = restorableManifest(*whole); !manifest.isEmpty())
            manifests.append(manifest);
    }
    const QString label = deleted.size() == 1 ? tr("Deleted %1").arg(deleted.first())
                                              : tr("Deleted %1 objects").arg(deleted.size());
    if (!manifests.isEmpty() && connection == m_connection)
        offerUndo(label, manifests);
    else if (!deleted.isEmpty())
        Q_EMIT m_model->done(label);
    if (!errors.isEmpty())
        Q_EMIT m_model->failed(tr("Delete failed"), errors.join(u'\n'));
    co_return {};
}

void ObjectRemoval::offerUndo(const QString &label, const QList<QJsonObject> &manifests)
{
    const auto remaining = std::make_shared<QList<QJsonObject>>(manifests);
    m_model->session()->undoStack()->push(
        label, [self = QPointer(this), remaining, connection = m_connection](const auto &done) {
            if (!self)
                return done(true);
            if (connection != self->m_connection) {
                Q_EMIT self->m_model->failed(
                    tr("Cannot undo"), tr("The objects belong to another Kubernetes connection."));
                return done(true);
            }
            self->restoreAll(*self->m_model->client(), remaining)
                .spawn(self, [done, remaining](const auto &) { done(remaining->isEmpty()); });
        });
}

/// Leaves in `manifests` what could not be created, such as a pod that is still terminating.
Task<>
ObjectRemoval::restoreAll(kubeclient::Client client, std::shared_ptr<QList<QJsonObject>> manifests)
{
    QStringList restored;
    QStringList errors;
    const QList<QJsonObject> wanted = std::exchange(*manifests, {});
    m_pending += int(wanted.size());
    for (const QJsonObject &manifest : wanted) {
        auto creation = client.create(manifest);
        const auto created = co_await creation;
        m_pending = qMax(0, m_pending - 1);
        if (created) {
            restored.append(objectNameOf(manifest));
        } else {
            errors.append(objectNameOf(manifest) + ": " + created.error().text());
            manifests->append(manifest);
        }
    }
    if (!restored.isEmpty())
        Q_EMIT m_model->done(tr("Restored %1").arg(restored.join(", ")));
    if (!errors.isEmpty())
        Q_EMIT m_model->failed(tr("Cannot undo"), errors.join(u'\n'));
    co_return {};
}

} // namespace qd::models
