// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/node_rows.h"
#include "shared/protocol/model/overlay.h"

namespace qd::models {

/// The rows of the `overlayNodes` collection.
class OverlayTable : public QD_NODE_ROW_TABLE(OverlayNode) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by NetworkModel")
    Q_PROPERTY(QString summary READ summary NOTIFY applied)
    Q_PROPERTY(int unreachableCount READ unreachableCount NOTIFY applied)
    /// The network, back end and MTU that the ready nodes use; one line for each combination.
    Q_PROPERTY(QString inEffect READ inEffect NOTIFY applied)
    /// "NODE: message" for each node that has a message.
    Q_PROPERTY(QStringList problems READ problems NOTIFY applied)
public:
    enum Columns { State, NodeName, Subnet, Backend, PublicIp, Device, Mtu, Peers };
    Q_ENUM(Columns)
    explicit OverlayTable(QObject *parent = nullptr);

    QString summary() const;
    QString inEffect() const;
    QStringList problems() const;

protected:
    Tone::Value toneOfRow(const OverlayNode &row) const override;
};

/// The rows of the `subnetLeases` collection.
#ifdef Q_MOC_RUN // moc cannot see through the template
class LeaseTable : public qd::models::LiveTable {
#else
class LeaseTable : public LiveTableModel<SubnetLease> {
#endif
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by NetworkModel")
public:
    enum Columns { Expires, NodeName, Subnet, Backend, PublicIp };
    Q_ENUM(Columns)
    explicit LeaseTable(QObject *parent = nullptr);

protected:
    /// A lease says nothing about its holder's health.
    Tone::Value toneOfRow(const SubnetLease &) const override
    {
        return Tone::Neutral;
    }
};

} // namespace qd::models
