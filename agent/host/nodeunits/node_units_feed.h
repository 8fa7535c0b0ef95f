// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/engine_rows.h"
#include "agent/host/systemd/engine_bus.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/collection.h"

namespace qd::nodeunits {

/// The units and jobs of this machine's engine as live collections: read once, then kept up by the
/// engine's signals. It exists while somebody looks.
class NodeUnitsFeed : public QObject {
    Q_OBJECT
public:
    using Ready = std::function<void(const Result<void> &)>;
    NodeUnitsFeed(EngineBus::Setup setup, const Clock &clock);

    /// Once: when all has been read, or when that has failed.
    void whenReady(Ready ready);
    rpc::Collection<NodeUnit> &units() { return m_units; }
    rpc::Collection<NodeJob> &jobs() { return m_jobs; }

private:
    void readAll();
    void readFiles();
    void readJobs();
    void takeUnits(const QVariant &answer);
    void takeJobs(const QVariant &answer);
    void askWhatJobsWaitFor();
    void takeWaits(const QString &id, const QVariant &answer);
    void settle(const Result<void> &result);
    void settleWhenRead();
    void wantDetails(const QString &unit);
    void nextDetails();
    void keepFileRows();
    void takeDetails(const QString &unit, const Result<QVariantMap> &properties);
    void forget(const QString &unit);
    void socketChanged(const QString &connection);
    void measureMounts();
    void takeChange(const QString &path, const QString &interface, const QVariantMap &values);
    void jobEnded(quint32 id, const QString &unit);
    void put(const NodeUnit &row);
    Moment now() const;

    EngineBus m_bus;
    const Clock &m_clock;
    rpc::Collection<NodeUnit> m_units;
    rpc::Collection<NodeJob> m_jobs;
    QMap<QString, NodeUnit> m_rows; ///< as the collection has them, not encoded
    QMap<QString, NodeJob> m_jobRows;
    QHash<QString, QString> m_fileStates;
    QSet<QString> m_wanted; ///< units whose details are to be asked for
    QHash<QString, quint64>
        m_asked;            ///< units whose details are under way, with the question's number
    QSet<QString> m_unread; ///< units whose first details have not come yet
    quint64 m_questions = 0;
    int m_asking = 0;              ///< calls for details that are not answered
    SingleShotTimer m_jobsChanged; ///< jobs come in flocks: they are looked at together
    SingleShotTimer m_filesChanged;
    SingleShotTimer m_unitsNew;  ///< many a new unit is gone again at once
    SingleShotTimer m_readAgain; ///< after a read that failed
    QTimer m_mounts;             ///< how full they are is told by nobody
    QList<Ready> m_waiting;
    bool m_isListed = false; ///< units and jobs have come
    bool m_isReady = false;
};

} // namespace qd::nodeunits
