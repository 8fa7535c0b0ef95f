// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/events/log_writer.h"
#include "agent/store/client/mirror.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/methods.h"

#include <memory>
#include <vector>

namespace qd::events {

/// A log in the store, as a live collection. Any node appends; every node mirrors all segments.
///
/// Each partition has its own size limit and queue, so that one kind of row cannot displace
/// another. The node that writes a segment deletes the oldest ones beyond the limit.
/// The segments share the store's bytes. Decoded rows exist only for subscribers.
class ReplicatedLog : public QObject {
    Q_OBJECT
public:
    /// How long a new subscriber waits for this node's queue to be stored.
    static constexpr int kMaxFlushWaitMs = 2'000;
    /// How long decoded rows outlast their subscribers, for clients that poll or reconnect.
    static constexpr qint64 kKeepRowsMs = 600'000;

    struct Partition {
        QString name;
        qsizetype maxBytes = 0;
    };
    struct Setup {
        QString name;
        QList<Partition> partitions;
        QString runId;          ///< unique to this run of the agent
        QString queueDirectory; ///< empty: queues are kept in memory only
        LogWriter::GapRow gapRow;
        /// Optional. Called with each stored row that was not known before.
        std::function<void(const Entry &)> stored = {};
    };
    ReplicatedLog(Setup setup, store::StoreClient &store, const Clock &clock);

    void start();
    /// `partition` is an index into Setup::partitions.
    LogWriter &writer(int partition) { return *m_writers.at(size_t(partition)); }
    bool isStored(const QString &id) const;
    /// Opens the collection once this node's queued rows are stored. Those that cannot be stored in
    /// time are included with `pending` set.
    void subscribe(rpc::CollectionDone done);

private:
    struct Segment {
        QByteArray bytes;
        quint64 index = 0;
        quint32 number = 0; ///< identifies it in m_stored
        int entryCount = 0;
    };
    /// The entry that counts among those with one ID.
    struct StoredRow {
        quint32 segment = 0;
        int position = 0;
        bool isProvisional = false;
    };

    QString directoryOf(const Partition &partition) const;
    void reset(const store::Node *root);
    void apply(const store::Event &event);
    void putSegment(const store::Node &node);
    void removeSegments(const QString &key);
    QList<Entry> rowsIn(const Segment &segment) const;
    void removeRows(const Segment &segment);
    void decodeRows();
    void dropUnusedRows();
    void trim(const Partition &partition);
    void answerIfFlushed();
    void answerSubscribers();

    Setup m_setup;
    store::StoreClient &m_store;
    const Clock &m_clock;
    QString m_root;
    std::vector<std::unique_ptr<LogWriter>> m_writers;
    QMap<QString, Segment> m_segments;  ///< by key
    QHash<quint64, StoredRow> m_stored; ///< by the digest of the ID
    quint32 m_lastSegment = 0;
    QSet<QString> m_deleting;
    /// Shared with the subscribers. It is only ever emptied, so that its revision keeps rising.
    rpc::CollectionPtr m_rows = std::make_shared<rpc::LiveCollection>();
    bool m_hasRows = false;
    std::optional<qint64> m_unusedSinceMs;
    std::vector<rpc::CollectionDone> m_subscribers;
    SingleShotTimer m_flushDeadline{[this] { answerSubscribers(); }, kMaxFlushWaitMs};
    store::Mirror m_mirror;
};

} // namespace qd::events
