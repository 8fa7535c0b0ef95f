// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_view_model.h"
#include "console/models/common/node_rows.h"
#include "console/models/network/site_map.h"

namespace qd::models {

/// The rows of the `meshLinks` collection.
class MeshLinkTable : public QD_NODE_ROW_TABLE(MeshLink) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by MeshModel")
public:
    enum Columns { Path, From, To, RoundTrip, Mtu, Detail };
    Q_ENUM(Columns)
    explicit MeshLinkTable(QObject *parent = nullptr);

protected:
    Tone::Value toneOfRow(const MeshLink &row) const override;
};

/// The mesh's part of the Network workspace.
class MeshModel : public qd::models::ClusterViewModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::MeshLinkTable *links READ links CONSTANT)
    /// These four are the fields of SiteMap.
    Q_PROPERTY(QStringList siteNames READ siteNames NOTIFY changed)
    Q_PROPERTY(QStringList siteNodes READ siteNodes NOTIFY changed)
    Q_PROPERTY(QVariantList lines READ lines NOTIFY changed)
    Q_PROPERTY(int omittedSites READ omittedSites NOTIFY changed)
    /// The agent has replied that there is no mesh, or that some nodes have not moved onto it.
    Q_PROPERTY(bool canEnable MEMBER m_canEnable NOTIFY changed)
    /// The current step of enable(); empty unless it is running.
    Q_PROPERTY(QString progress MEMBER m_progress NOTIFY changed)
public:
    explicit MeshModel(QObject *parent = nullptr);

    MeshLinkTable *links() { return &m_links; }
    QStringList siteNames() const { return m_map.names; }
    QStringList siteNodes() const { return m_map.nodes; }
    QVariantList lines() const { return QVariant::fromValue(m_map.lines).value<QVariantList>(); }
    int omittedSites() const { return m_map.omittedSites; }
    Q_INVOKABLE void enable();

Q_SIGNALS:
    void changed();

private:
    QFuture<Result<QStringList>> fetchWarnings() override;
    void reset() override;
    void arrange();
    void setProgress(const QString &step);

    MeshLinkTable m_links{this};
    QList<api::MeshMember> m_members;
    SiteMap m_map;
    bool m_canEnable = false;
    QString m_progress;
};

} // namespace qd::models
