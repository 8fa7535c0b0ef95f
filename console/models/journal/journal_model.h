// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/log_pages.h"
#include "console/client/session/client.h"
#include "shared/base/single_shot_timer.h"

#include "journal_export.h"
#include "journal_filter.h"

#include <QAbstractListModel>
#include <QVariantList>
#include <qqmlregistration.h>

namespace qd::models {

/// One log over any set of nodes and units, however long: a moving window over it (LogPages), which
/// reads on at either end, and follows what is written at the newest one.
class JournalModel : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(Phase phase READ phase NOTIFY stateChanged)
    Q_PROPERTY(QString trouble READ trouble NOTIFY stateChanged)
    Q_PROPERTY(int count READ count NOTIFY stateChanged)
    Q_PROPERTY(bool reading READ isReading NOTIFY stateChanged)
    Q_PROPERTY(bool atStart READ isAtStart NOTIFY stateChanged)
    Q_PROPERTY(bool atEnd READ isAtEnd NOTIFY stateChanged)
    Q_PROPERTY(bool following READ isFollowing WRITE setFollowing NOTIFY stateChanged)
    Q_PROPERTY(int unseen READ unseen NOTIFY stateChanged)
    Q_PROPERTY(QString span READ span NOTIFY stateChanged)
    Q_PROPERTY(QVariantList sources READ sources NOTIFY sourcesChanged)
    Q_PROPERTY(int currentRow READ currentRow WRITE setCurrentRow NOTIFY currentChanged)
    Q_PROPERTY(QVariantList details READ details NOTIFY currentChanged)
    Q_PROPERTY(qd::models::JournalFilter *filter READ filter CONSTANT)
    Q_PROPERTY(qd::models::JournalExport *exporting READ exporting CONSTANT)
public:
    enum Phase { Loading, Ready, Failed };
    Q_ENUM(Phase)
    enum Role {
        TimeRole = Qt::UserRole,
        DayRole,
        NodeRole,
        ColourRole,
        SourceRole,
        UnitRole,
        PriorityRole,
        MessageRole
    };
    static constexpr int kPage = 500;

    explicit JournalModel(QObject *parent = nullptr);
    ~JournalModel() override;

    void setClient(session::Client *client);
    /// Nothing is read before somebody looks.
    Q_INVOKABLE void open();

    Phase phase() const { return m_phase; }
    QString trouble() const { return m_trouble; }
    int count() const { return int(m_pages.size()); }
    bool isReading() const { return bool(m_page); }
    /// There is nothing older, or newer, than what is in the window.
    bool isAtStart() const { return m_atStart; }
    bool isAtEnd() const { return !m_cut; }
    /// The view shows the newest line, and wants to go on doing so.
    bool isFollowing() const { return m_following; }
    void setFollowing(bool following);
    /// Lines that have come while the view was elsewhere.
    int unseen() const { return m_unseen; }
    /// "Dec 18 19:20:11 to 19:27:40" of the window.
    QString span() const;
    /// {id, name, colour, chosen, state, trouble}: each node of the cluster.
    QVariantList sources() const;
    int currentRow() const { return m_current; }
    void setCurrentRow(int row);
    /// {name, value}: all fields of the current line, once they have come.
    QVariantList details() const { return m_details; }
    JournalFilter *filter() { return &m_filter; }
    JournalExport *exporting() { return &m_export; }

    Q_INVOKABLE void readOlder();
    Q_INVOKABLE void readNewer();
    Q_INVOKABLE void toNewest();
    Q_INVOKABLE void toOldest();
    /// As `--since`; the answer is what is wrong with it, or empty.
    Q_INVOKABLE QString goTo(const QString &time);
    /// Lines as journalctl prints them, for the clipboard.
    Q_INVOKABLE QString textOf(int first, int last) const;

    /// {unit, node} of a row; empty if there is no such row.
    Q_INVOKABLE QVariantMap originOf(int row) const;

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void stateChanged();
    void sourcesChanged();
    void currentChanged();
    /// The row that stands at the time that was asked for.
    void placed(int row);

private:
    using Rows = QList<logs::LogRow>;
    void takeNodes(const QList<QCborMap> &rows);
    void restart();
    void clearRows();
    JournalQuery pageQuery(bool newestFirst, int lines) const;
    void readPage(
        const JournalQuery &query, const logs::LogPosition &from,
        const std::function<void(const Rows &)> &done);
    std::unique_ptr<logs::LogReading>
    reading(const JournalQuery &query, const logs::LogPosition &from) const;
    void follow();
    void takeNew(const QList<logs::LogLine> &lines);
    void showNew();
    void append(const Rows &rows);
    void prepend(const Rows &rows);
    void fail(const Error &error);
    bool isAway(const QString &nodeId) const;
    void noteSources(const logs::LogReading &reading);
    int colourOf(const QString &nodeId) const;

    QPointer<session::Client> m_client;
    std::unique_ptr<session::Subscription> m_watch;
    QList<logs::LogNode> m_nodes; ///< by name
    QHash<QString, logs::LogSource> m_heard;
    JournalFilter m_filter;
    JournalExport m_export;
    logs::LogPages m_pages;
    std::unique_ptr<logs::LogReading> m_page; ///< one at a time
    std::unique_ptr<logs::LogReading> m_live;
    std::unique_ptr<logs::LogReading> m_look; ///< for the details
    Rows m_new;                               ///< since the last frame
    SingleShotTimer m_frame;
    Phase m_phase = Loading;
    QString m_trouble;
    bool m_wanted = false;
    bool m_hasNodeList = false;
    bool m_atStart = false;
    bool m_cut = false; ///< there are newer lines than those in the window
    bool m_following = true;
    int m_unseen = 0;
    int m_current = -1;
    QVariantList m_details;
};

} // namespace qd::models
