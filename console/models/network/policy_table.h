// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/node_rows.h"
#include "shared/protocol/model/policy_endpoint.h"

namespace qd::models {

/// The rows of the `policyEndpoints` collection.
class PolicyTable : public QD_NODE_ROW_TABLE(PolicyEndpoint) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by NetworkModel")
    /// "NAME: message" for each row that has a message.
    Q_PROPERTY(QStringList problems READ problems NOTIFY applied)
public:
    enum Columns { State, Name, NodeName, Address, Ingress, Egress };
    Q_ENUM(Columns)
    explicit PolicyTable(QObject *parent = nullptr);

    QStringList problems() const;
    /// For network.check; empty if there is no such row.
    Q_INVOKABLE QString nameOf(const QString &id) const;

protected:
    Tone::Value toneOfRow(const PolicyEndpoint &row) const override;
};

} // namespace qd::models
