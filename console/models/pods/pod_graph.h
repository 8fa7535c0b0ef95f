// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

#include <QSizeF>

namespace qd::models {

/// Services, workloads, pods and nodes in four columns, in the form that GraphChart takes.
class PodGraph : public QObject {
    Q_OBJECT
    QML_ELEMENT
    /// Null while the graph is not shown.
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY changed)
    Q_PROPERTY(QVariantList boxes MEMBER m_boxes NOTIFY changed)
    Q_PROPERTY(QVariantList lines MEMBER m_lines NOTIFY changed)
    Q_PROPERTY(QSizeF extent MEMBER m_extent NOTIFY changed)
    /// How many pods are left out; empty if none are.
    Q_PROPERTY(QString note MEMBER m_note NOTIFY changed)
    /// The edges in words.
    Q_PROPERTY(QString description MEMBER m_description NOTIFY changed)
public:
    static constexpr qsizetype kMaxPods = 100;

    using QObject::QObject;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);

Q_SIGNALS:
    void changed();

private:
    void update();

    QPointer<PodsModel> m_model;
    QVariantList m_boxes;
    QVariantList m_lines;
    QSizeF m_extent;
    QString m_note;
    QString m_description;
};

} // namespace qd::models
