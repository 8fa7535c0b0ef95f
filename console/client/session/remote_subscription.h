// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/net/rpc/connection.h"

#include <QPointer>

namespace qd::session {

class RemoteClient;

class RemoteSubscription final : public Subscription {
    Q_OBJECT
public:
    RemoteSubscription(RemoteClient &client, QString collection, const QCborMap &params);
    ~RemoteSubscription() override;
    qint64 revision() const override { return m_revision; }
    /// From now on, a snapshot of more than kMaxUnpagedRows is delivered by pageReceived(), and
    /// not by reset(). As QCborMap, 100,000 rows would take 150 MiB.
    void enablePaging() { m_isPagingEnabled = true; }
    static constexpr qsizetype kMaxUnpagedRows = 10'000;

Q_SIGNALS:
    /// Each row is an encoded CBOR map. After a lost connection, the first page comes again.
    void pageReceived(const QByteArrayList &rows, bool isFirst, bool isLast);

private:
    friend class RemoteClient;
    QCborMap request() const;
    void take(const QCborMap &frame);
    void start(QList<QCborMap> whole);
    void discardIncomplete();

    QPointer<RemoteClient> m_client;
    QString m_collection;
    QCborMap m_params;
    qint64 m_sub = 0;       ///< on the connection of now
    qint64 m_revision = -1; ///< that has been handed on whole
    QString m_epoch;
    QString m_newEpoch;
    QList<QCborMap> m_rows; ///< of pages or deltas that are not complete yet
    QStringList m_removed;
    QByteArrayList m_packedRows; ///< of pages, if the agent can pack them
    bool m_isPagingEnabled = false;
    bool m_isPaging = false; ///< pageReceived() has delivered a part of the snapshot
};

} // namespace qd::session
