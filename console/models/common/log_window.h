// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/cluster_log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/model/journal_line.h"

#include <QAbstractListModel>
#include <QPointer>
#include <deque>
#include <memory>
#include <qqmlregistration.h>

namespace qd::models {

/// The last lines of a unit's journal: a bounded ring over a stream, filled once a frame. The rest
/// of the journal stays on the nodes; no view holds a whole log (anchors-console.md 4.2).
class LogWindow : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int count READ count NOTIFY countChanged)
    Q_PROPERTY(int total READ total NOTIFY countChanged)
    Q_PROPERTY(qint64 dropped READ dropped NOTIFY countChanged)
    Q_PROPERTY(QString filter READ filter WRITE setFilter NOTIFY filterChanged)
    Q_PROPERTY(QString unit READ unit WRITE setUnit NOTIFY unitChanged)
    Q_PROPERTY(bool following READ isFollowing NOTIFY stateChanged)
    Q_PROPERTY(QString errorText READ errorText NOTIFY stateChanged)
    Q_PROPERTY(bool loading READ isLoading NOTIFY stateChanged)
    Q_PROPERTY(QStringList unreachableNodes READ unreachableNodes NOTIFY stateChanged)
public:
    static constexpr int kCapacity = 10'000;
    static constexpr int kBacklog = 500; ///< lines asked for when a log opens
    enum Role { TimeRole = Qt::UserRole, MessageRole, PriorityRole, SourceRole };

    explicit LogWindow(QObject *parent = nullptr);

    void setClient(session::Client *client);
    QString unit() const { return m_unit; }
    /// Empties the window and opens this unit's journal; empty closes it.
    void setUnit(const QString &unit);
    /// The node whose journal is meant, for a unit of its own; empty: wherever the unit is. Counts
    /// from the next opening on.
    void setNode(const QString &nodeId) { m_node = nodeId; }
    int count() const { return int(m_shown.size()); }
    int total() const { return int(m_lines.size()); }
    /// Lines that have left the ring since the log was opened.
    qint64 dropped() const { return m_dropped; }
    QString filter() const { return m_filter; }
    void setFilter(const QString &filter);
    bool isFollowing() const { return m_log && m_errorText.isEmpty(); }
    QString errorText() const { return m_errorText; }
    /// Existing lines may still arrive, so an empty window does not mean an empty log.
    bool isLoading() const;
    /// The names of the nodes whose lines are missing.
    QStringList unreachableNodes() const;
    Q_INVOKABLE QString textOf(int row) const;
    /// Reads the unit's journal anew, where it is now; nothing while no unit is chosen.
    Q_INVOKABLE void reopen();
    void append(const QList<JournalLine> &lines);
    void flush();

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void countChanged();
    void filterChanged();
    void unitChanged();
    void stateChanged();

private:
    void openLog();
    void noteSources();
    void clear();
    void dropOldest(size_t count);
    bool accepts(const JournalLine &line) const;
    const JournalLine &lineAt(int row) const;

    QPointer<session::Client> m_client;
    std::unique_ptr<logs::ClusterLog> m_log;
    SingleShotTimer m_frame;
    QList<JournalLine> m_pending;
    std::deque<JournalLine> m_lines;
    std::deque<qint64> m_shown; ///< sequence numbers of the lines that the filter lets through
    qint64 m_firstSequence = 0;
    qint64 m_dropped = 0;
    QString m_unit;
    QString m_node;
    QString m_filter;
    QString m_errorText;
};

} // namespace qd::models
