// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/clusters/clusters.h"
#include "console/models/common/live_table_model.h"

namespace qd::models {

/// A node, unit, pod or event of any cluster.
struct ClusterRow {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QString cluster MEMBER cluster)
    Q_PROPERTY(QString object MEMBER object)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(qint32 tone MEMBER tone)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString detail MEMBER detail)
    Q_PROPERTY(QDateTime since MEMBER since)
public:
    QString key;
    QString cluster;
    QString object; ///< the key for ConsoleSession::showObject()
    QString name;
    QString state;
    qint32 tone = Tone::Neutral;
    QString node;
    QString detail;
    QDateTime since;
};

/// One list over all connected clusters. Captures are left out.
class AllClustersTable : public QD_LIVE_TABLE(ClusterRow) {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::Clusters *clusters MEMBER m_clusters WRITE setClusters NOTIFY changed)
    /// "nodes", "units", "pods" or "problems". While it is empty, nothing is subscribed.
    Q_PROPERTY(QString section MEMBER m_section WRITE setSection NOTIFY changed)
    /// One sentence for each cluster whose rows are missing.
    Q_PROPERTY(QStringList gaps READ gaps NOTIFY gapsChanged)

public:
    enum Columns { State, Name, Cluster, NodeName, Detail, Since };
    Q_ENUM(Columns)

    explicit AllClustersTable(QObject *parent = nullptr);
    ~AllClustersTable() override;

    void setClusters(Clusters *clusters);
    void setSection(const QString &section);
    QStringList gaps() const;
    /// Switches to the row's cluster and opens the object there.
    Q_INVOKABLE void open(const QString &key);

Q_SIGNALS:
    void changed();
    void gapsChanged();

protected:
    Tone::Value toneOfRow(const ClusterRow &row) const override { return Tone::Value(row.tone); }
    QString reporterOf(const ClusterRow &row) const override;

private:
    struct Feed;
    void reload();
    void addFeed(ConsoleSession &session);
    void watchPods(Feed &feed, ConsoleSession &session);
    void publish(Feed &feed, const QList<QCborMap> &rows, QStringList removed, bool isReset);
    void setGap(Feed &feed, const QString &gap);
    void updateStaleness();

    Clusters *m_clusters = nullptr;
    QString m_section;
    session::Subscription *m_merged = nullptr;
    std::vector<std::unique_ptr<Feed>> m_feeds;
    QSet<QString> m_staleClusters;
};

} // namespace qd::models
