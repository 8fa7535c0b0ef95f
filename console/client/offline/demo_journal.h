// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/journal/record.h"
#include "shared/protocol/model/journal_line.h"
#include "shared/protocol/model/journal_query.h"

#include <QMap>
#include <QStringList>

namespace qd::demo {

/// The invented journal of one node: what its units say in a minute and a half, as often as wanted,
/// back from the demo's moment. An entry is made when it is asked for, so a million cost nothing.
class DemoJournal {
public:
    struct Speaker {
        QString unit;
        bool isFailed; ///< its last words say why
        bool isHosts;  ///< the machine's own, and not the cluster's
    };
    DemoJournal() = default;
    DemoJournal(QString nodeId, QString nodeName, const QList<Speaker> &speakers);

    /// The same minute and a half so many times over.
    void setRounds(qint64 rounds) { m_rounds = rounds; }
    qint64 size() const;
    /// One more, at the end.
    JournalRecord append(const JournalLine &line);
    /// In the export format. Cursors are numbers of entries.
    QByteArray read(const JournalQuery &query) const;
    static bool fits(const JournalQuery &query, const JournalRecord &record);
    QList<JournalBoot> boots() const;
    /// Of the entries of one round.
    QByteArrayList values(const QByteArray &field) const;

private:
    JournalRecord at(qint64 number) const;
    JournalRecord recordOf(const JournalLine &line) const;
    QList<JournalLine> linesOf(const Speaker &speaker) const;
    qint64 firstOf(const JournalQuery &query) const;

    QString m_nodeId;
    QString m_nodeName;
    QList<JournalRecord> m_round;
    QList<JournalRecord> m_added;
    qint64 m_roundUs = 0;
    qint64 m_rounds = 1;
};

struct DemoData;
struct DemoEngine;

/// Those of all nodes of an invented cluster, by the node's id.
QMap<QString, DemoJournal> journalsOf(const DemoData &data, const DemoEngine &engine);

} // namespace qd::demo
