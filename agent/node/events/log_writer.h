// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/events/queue_file.h"
#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

#include <QObject>

namespace qd::events {

/// Queues this node's entries for one partition of a log and writes them to the store in batches.
///
/// It rewrites its newest segment until that is full or old. After a failed write it starts a new
/// one, because the failed write may still be applied later. Readers ignore repeated IDs.
class LogWriter : public QObject {
    Q_OBJECT
public:
    static constexpr qint64 kRetentionSeconds = 7LL * 24 * 3'600;
    static constexpr qsizetype kMaxQueueBytes = 1024LL * 1024;
    /// A queue of this size is written at once.
    static constexpr qsizetype kBatchBytes = 64LL * 1024;
    /// Smaller batches: kBurstWrites of them after kDelayMs each, then one per kPaceMs.
    static constexpr int kDelayMs = 200;
    static constexpr int kBurstWrites = 4;
    static constexpr int kPaceMs = 3'000;

    /// Makes the row that reports `count` lost entries; 0: an unknown number.
    using GapRow = std::function<QCborMap(const QString &id, const QDateTime &since, qint64 count)>;
    struct Setup {
        QString keyPrefix; ///< of its segments; unique to this run of the agent
        QString queuePath;
        GapRow gapRow;
    };
    LogWriter(Setup setup, store::StoreClient &store, const Clock &clock);
    ~LogWriter() override;

    /// Queues what the previous run has left.
    void start();
    void append(const Entry &entry);
    /// Writes the queue now, without pacing.
    void flush();

    /// The entries that the store has not acknowledged, oldest first.
    QList<Entry> unstored() const;
    /// Whether entries that were queued at the last flush() are still being written.
    bool isFlushing() const { return m_flushRemaining > 0; }

Q_SIGNALS:
    /// A write has succeeded or failed.
    void progressed();

private:
    struct Gap {
        QString id;
        QDateTime since;
        qint64 count = 0;
    };

    void enqueue(const Entry &entry);
    void drop();
    Gap newGap();
    Entry gapEntry(const Gap &gap, bool isProvisional) const;
    void schedule();
    void write();
    void finishWrite(bool succeeded);

    Setup m_setup;
    store::StoreClient &m_store;
    const Clock &m_clock;
    QueueFile m_file;
    QList<Entry> m_queue;
    QList<Entry> m_inFlight;
    qsizetype m_bytes = 0; ///< of both
    qsizetype m_flushRemaining = 0;
    bool m_isStarted = false;
    bool m_isFailing = false;
    Gap m_gap;
    int m_gapCount = 0;
    QByteArray m_segment; ///< the open one; empty: none
    int m_segmentNumber = 0;
    qint64 m_segmentOpenedMs = 0;
    qint64 m_pacedUntilMs = 0; ///< when the allowance of kBurstWrites is full again
    SingleShotTimer m_timer{[this] { write(); }};
};

} // namespace qd::events
