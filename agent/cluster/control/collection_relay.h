// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_links.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/collection.h"

namespace qd::control {

/// A live collection of another node, kept here as it is there. A link that ends is made anew;
/// until then the rows stay as they were last known.
class CollectionRelay : public rpc::LiveCollection {
    Q_OBJECT
public:
    /// `params`: the collection's; `keyField`: how the key is called in a row. `links` must outlive
    /// it. `role`: that the subscriber is known to have.
    CollectionRelay(
        NodeLinks &links, QString nodeId, QString collection, QCborMap params, QString keyField,
        security::Role role = security::Role::Viewer);
    ~CollectionRelay() override;

    using Ready = std::function<void(const Result<void> &)>;
    /// `ready` once: when the other node has agreed, or with why not.
    void start(Ready ready);
    /// False before the first snapshot, and from the loss of the link until the next snapshot.
    bool isCurrent() const { return m_isCurrent; }

Q_SIGNALS:
    void currentChanged();

private:
    void subscribe();
    void answered(const Result<QCborMap> &answer);
    void take(const QCborMap &frame);
    void takeSnapshot();

    NodeLinks &m_links;
    QString m_nodeId;
    QString m_collection;
    QCborMap m_params;
    QString m_keyField;
    security::Role m_role;
    Ready m_ready;
    qint64 m_sub = 0;                 ///< there; 0: none
    QMap<QString, QByteArray> m_page; ///< of a snapshot that is not complete
    SingleShotTimer m_again{[this] { subscribe(); }};
    bool m_isCurrent = false;
};

} // namespace qd::control
