// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/log_merge.h"
#include "console/client/logs/log_position.h"
#include "console/client/session/client.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/journal/export_format.h"
#include "shared/protocol/model/journal_query.h"

#include <QTimer>

namespace qd::logs {

/// A node whose journal is read.
struct LogNode {
    QString id;
    QString name;
    bool lost =
        false; ///< the cluster has not heard of it lately: it is asked, but hardly waited for
};

/// An entry and where it comes from.
struct LogLine {
    LogNode node;
    JournalRecord record;
};

/// How far one node's journal has got.
struct LogSource {
    enum class State {
        Reading, ///< has not told yet all that there was
        Live,    ///< tells what is written from now on
        Done,
        Away, ///< does not answer; whoever follows asks it again
    };
    LogNode node;
    State state = State::Reading;
    Error trouble; ///< of Away: why
};

/// Reads several nodes' journals in one direction, in order of time, by a stream each. What is slow
/// or lost is left behind after a while, and said so (sources()); with `follow` it is asked again,
/// and its entries come late. Memory is bounded: a node goes on when its entries have been taken.
class LogReading : public QObject {
    Q_OBJECT
public:
    /// `query.lines`: ends after so many, counted over all nodes, in the direction of reading.
    LogReading(
        session::Client &client, JournalQuery query, LogPosition from, QObject *parent = nullptr);
    ~LogReading() override;

    void addNode(const LogNode &node);
    bool hasNode(const QString &nodeId) const;
    /// No further node will come: without `follow` it ends when these have ended.
    void start();

    const QList<LogSource> &sources() const { return m_sources; }
    /// After what has arrived.
    const LogPosition &position() const { return m_position; }

Q_SIGNALS:
    void arrived(const QList<qd::logs::LogLine> &lines);
    void sourcesChanged();
    /// Code empty: it has all been read. Else the query cannot be asked, or the cluster is lost.
    void ended(const qd::Error &error);

private:
    struct Stream {
        std::unique_ptr<session::ByteStream> bytes;
        journal::ExportReader reader;
        qsizetype unused = 0; ///< bytes that came and were not told to be used
        bool heard = false;
        qint64 sinceMs = 0; ///< heard last, or asked
        int pauseMs = 0;    ///< before it is asked again
    };
    void openSome();
    void open(int source);
    void openAgain(int source);
    JournalQuery queryFor(const QString &nodeId) const;
    void take(int source, const QByteArray &bytes);
    void takeTold(int source, journal::Told &told);
    void streamEnded(int source, const Error &error);
    void loseSource(int source, const Error &error);
    void setState(int source, LogSource::State state, const Error &trouble = {});
    void flushSoon();
    void flush();
    void loosen();
    void watchSilence();
    void finish(const Error &error);

    session::Client &m_client;
    const JournalQuery m_query;
    LogPosition m_position;
    SystemClock m_clock;
    LogMerge m_merge;
    QList<LogSource> m_sources;
    std::deque<Stream> m_streams; ///< as m_sources
    QList<int> m_toOpen;
    int m_opening = 0;
    qint64 m_left;
    bool m_started = false;
    bool m_over = false;
    SingleShotTimer m_flush{[this] { flush(); }};
    QTimer m_silence; ///< runs while somebody is waited for
};

} // namespace qd::logs
