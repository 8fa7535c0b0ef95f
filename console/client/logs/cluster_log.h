// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/log_reading.h"
#include "shared/protocol/model/node.h"

namespace qd::logs {

/// One log over any set of the cluster's nodes, as journalctl shows that of one machine: the whole,
/// the last lines, what comes next, and the nodes that join meanwhile.
class ClusterLog : public QObject {
    Q_OBJECT
public:
    /// `query.nodes`: names, ids or beginnings of ids; empty = all there are. `query.lines`: of the
    /// newest, in the query's order; from a position on, of the next. `from`: where an earlier
    /// reading stood.
    ClusterLog(
        session::Client &client, JournalQuery query, LogPosition from = {},
        QObject *parent = nullptr);
    ~ClusterLog() override;

    void start();
    /// How far each node is; empty until the nodes are known.
    QList<LogSource> sources() const { return m_reading ? m_reading->sources() : m_asked; }
    /// Whether the last lines that the query asks for have all been delivered.
    bool hasReadBacklog() const { return m_hasReadBacklog; }
    /// After what has arrived: a later reading goes on from here.
    LogPosition position() const;

Q_SIGNALS:
    void arrived(const QList<qd::logs::LogLine> &lines);
    void sourcesChanged();
    /// As LogReading::ended; code::notFound for a node that there is not.
    void ended(const qd::Error &error);

private:
    void nodesAre(const QList<Node> &nodes);
    bool isWanted(const Node &node) const;
    void readLast();
    void turnRound();
    void read(const JournalQuery &query, const LogPosition &from);
    void hear(LogReading &reading);

    session::Client &m_client;
    const JournalQuery m_query;
    LogPosition m_from;
    std::unique_ptr<session::Subscription> m_watch;
    QList<LogNode> m_nodes;
    std::unique_ptr<LogReading> m_reading;
    QList<LogSource> m_asked; ///< of a reading that is over
    QList<LogLine> m_last;    ///< the newest first, until all are there
    bool m_known = false;     ///< which nodes there are
    bool m_hasReadBacklog = false;
};

} // namespace qd::logs
