// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "console/models/pods/object_summary.h"

namespace qd::models {

/// The Kubernetes objects of one section of the Pods workspace.
class ObjectTable : public QD_LIVE_TABLE(ObjectRow) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by PodsModel")
    Q_PROPERTY(int problemCount READ problemCount NOTIFY applied)
public:
    enum Columns {
        State,
        Name,
        Kind,
        Namespace,
        ReadyCount,
        Restarts,
        NodeName,
        Address,
        Contents,
        Created
    };
    Q_ENUM(Columns)
    explicit ObjectTable(QObject *parent = nullptr);

    int problemCount() const { return countOf(Tone::Warn) + countOf(Tone::Bad); }
    /// The machine IDs of the silent nodes, by name. Call it before setStaleness().
    void setNodeIds(const QHash<QString, QString> &ids) { m_nodeIds = ids; }

protected:
    Tone::Value toneOfRow(const ObjectRow &row) const override { return Tone::Value(row.tone); }
    QString reporterOf(const ObjectRow &row) const override { return m_nodeIds.value(row.node); }

private:
    QHash<QString, QString> m_nodeIds;
};

} // namespace qd::models
