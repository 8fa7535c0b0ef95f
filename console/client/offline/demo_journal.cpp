// SPDX-License-Identifier: GPL-3.0-or-later
#include "demo_journal.h"

#include "data_set.h"
#include "demo_data.h"
#include "demo_node_units.h"
#include "shared/formats/journal/export_format.h"

#include <QRegularExpression>
#include <QSet>
#include <algorithm>

namespace qd::demo {
namespace {

constexpr int kLinesOfUnit = 60;
constexpr qsizetype kMostUnits = 40; ///< of a node that say something
constexpr qsizetype kMostOfHost = 6; ///< among them, the machine's own

bool fitsUnit(const QStringList &wanted, const QString &unit)
{
    return wanted.isEmpty() || std::any_of(wanted.begin(), wanted.end(), [&](const QString &one) {
               return one == unit || QRegularExpression::fromWildcard(one).match(unit).hasMatch();
           });
}

bool fitsMatches(const QStringList &matches, const JournalRecord &record)
{
    return std::all_of(matches.begin(), matches.end(), [&](const QString &match) {
        const QByteArray text = match.toUtf8();
        const qsizetype equals = text.indexOf('=');
        return record.value(text.left(equals)) == text.mid(equals + 1);
    });
}

/// What the machine's own units say.
QString hostsWords(const JournalLine &line, qsizetype number)
{
    static const QCborValue messages = DataSet::builtIn().fixture("hostMessages");
    const QCborArray info = messages[QLatin1String("info")].toArray();
    if (line.priority >= 5)
        return info.at(number % info.size()).toString();
    return messages[QLatin1String(line.priority == 4 ? "warning" : "error")].toString();
}

} // namespace

DemoJournal::DemoJournal(QString nodeId, QString nodeName, const QList<Speaker> &speakers)
    : m_nodeId(std::move(nodeId))
    , m_nodeName(std::move(nodeName))
{
    for (const Speaker &speaker : speakers) {
        for (const JournalLine &line : linesOf(speaker))
            m_round.append(recordOf(line));
    }
    std::stable_sort(m_round.begin(), m_round.end(), [](const auto &one, const auto &other) {
        return one.realtimeUs < other.realtimeUs;
    });
    if (!m_round.isEmpty())
        m_roundUs = m_round.last().realtimeUs - m_round.first().realtimeUs + 1'000;
}

/// Not all say the same at the same time.
QList<JournalLine> DemoJournal::linesOf(const Speaker &speaker) const
{
    const size_t hash = qHash(speaker.unit + m_nodeName);
    const QList<JournalLine> plain = DemoData::journal(speaker.unit, m_nodeName, kLinesOfUnit);
    const qsizetype shift = speaker.isFailed ? 0 : qsizetype(hash % (kLinesOfUnit - 1));
    QList<JournalLine> out = plain;
    for (qsizetype i = 0; i < out.size(); ++i) {
        const JournalLine &words = plain.at(i == 0 ? 0 : 1 + (i - 1 + shift) % (kLinesOfUnit - 1));
        out[i].time = plain.at(i).time.addMSecs(-qint64(hash % 1'300));
        out[i].priority = words.priority;
        out[i].message = speaker.isHosts ? hostsWords(words, i) : words.message;
    }
    return out;
}

JournalRecord DemoJournal::recordOf(const JournalLine &line) const
{
    const QByteArray name = line.identifier.toUtf8();
    const QByteArray unit = line.unit.toUtf8();
    JournalRecord out;
    out.realtimeUs = line.time.toMSecsSinceEpoch() * 1'000;
    out.monotonicUs = out.realtimeUs - DemoData::moment().addDays(-3).toMSecsSinceEpoch() * 1'000;
    out.bootId = m_nodeId.toLatin1();
    out.fields = {
        {"_BOOT_ID", out.bootId},
        {"MESSAGE", line.message.toUtf8()},
        {"PRIORITY", QByteArray::number(line.priority)},
        {"SYSLOG_IDENTIFIER", name},
        {"_PID", QByteArray::number(line.pid)},
        {"_COMM", name.left(15)},
        {"_EXE", "/usr/bin/" + name},
        {"_CMDLINE", "/usr/bin/" + name + " --config /etc/" + name + ".toml"},
        {"_UID", "0"},
        {"_SYSTEMD_UNIT", unit},
        {"_SYSTEMD_CGROUP", "/system.slice/" + unit},
        {"_TRANSPORT", "stdout"},
        {"_HOSTNAME", m_nodeName.toUtf8()},
        {"_MACHINE_ID", m_nodeId.toLatin1()}};
    return out;
}

qint64 DemoJournal::size() const
{
    return m_round.size() * m_rounds + m_added.size();
}

JournalRecord DemoJournal::at(qint64 number) const
{
    const qint64 repeated = m_round.size() * m_rounds;
    JournalRecord out =
        number >= repeated ? m_added.at(number - repeated) : m_round.at(number % m_round.size());
    if (number < repeated)
        out.realtimeUs -= (m_rounds - 1 - number / m_round.size()) * m_roundUs;
    out.cursor = "i=" + QByteArray::number(number, 16);
    return out;
}

JournalRecord DemoJournal::append(const JournalLine &line)
{
    m_added.append(recordOf(line));
    return at(size() - 1);
}

bool DemoJournal::fits(const JournalQuery &query, const JournalRecord &record)
{
    const int priority = record.priority();
    const bool tooEarly = query.sinceUs > 0 && record.realtimeUs < query.sinceUs;
    const bool tooLate = query.untilUs > 0 && record.realtimeUs > query.untilUs;
    if (tooEarly || tooLate || priority < query.priorityFrom ||
        (query.priorityTo >= 0 && priority > query.priorityTo))
        return false;
    if (!fitsUnit(query.units, QString::fromUtf8(record.unit())) ||
        !fitsMatches(query.matches, record))
        return false;
    if (query.pattern.isEmpty())
        return true;
    const QRegularExpression pattern(
        query.pattern, query.ignoreCase ? QRegularExpression::CaseInsensitiveOption
                                        : QRegularExpression::NoPatternOption);
    return pattern.match(QString::fromUtf8(record.value("MESSAGE"))).hasMatch();
}

/// The number of the entry to begin with.
qint64 DemoJournal::firstOf(const JournalQuery &query) const
{
    const int step = query.newestFirst ? -1 : 1;
    if (!query.cursor.isEmpty())
        return query.cursor.mid(2).toLongLong(nullptr, 16) + (query.afterCursor ? step : 0);
    const qint64 us = query.newestFirst ? query.untilUs : query.sinceUs;
    if (us == 0)
        return query.newestFirst ? size() - 1 : 0;
    qint64 from = 0; // the first one at that time or later
    for (qint64 to = size(); from < to;) {
        const qint64 middle = (from + to) / 2;
        if (at(middle).realtimeUs < us)
            from = middle + 1;
        else
            to = middle;
    }
    while (query.newestFirst && from < size() && at(from).realtimeUs <= us)
        ++from;
    return query.newestFirst ? from - 1 : from;
}

QByteArray DemoJournal::read(const JournalQuery &query) const
{
    QByteArray out;
    qint64 left = query.lines < 0 ? size() : query.lines;
    const int step = query.newestFirst ? -1 : 1;
    for (qint64 i = firstOf(query); i >= 0 && i < size() && left > 0; i += step) {
        const JournalRecord record = at(i);
        if (!fits(query, record))
            continue;
        journal::appendAddresses(out, record);
        for (const JournalRecord::Field &field : record.fields) {
            const QString name = QString::fromLatin1(field.name);
            if (query.fields.isEmpty() || name == QLatin1String("_BOOT_ID") ||
                query.fields.contains(name))
                journal::appendField(out, field.name, field.value);
        }
        out += '\n';
        --left;
    }
    return out;
}

QList<JournalBoot> DemoJournal::boots() const
{
    if (size() == 0)
        return {};
    return {{m_nodeId, at(0).realtimeUs, at(size() - 1).realtimeUs}};
}

QByteArrayList DemoJournal::values(const QByteArray &field) const
{
    QByteArrayList out;
    for (const JournalRecord &record : m_round) {
        for (const JournalRecord::Field &one : record.fields) {
            const QByteArray &value = field.isEmpty() ? one.name : one.value;
            if ((field.isEmpty() || one.name == field) && !out.contains(value))
                out.append(value);
        }
    }
    return out;
}

static QStringList idsOf(const QList<Node> &nodes)
{
    QStringList out;
    for (const Node &node : nodes)
        out.append(node.id);
    return out;
}

QMap<QString, DemoJournal> journalsOf(const DemoData &data, const DemoEngine &engine)
{
    QSet<QString> ofCluster;
    QMap<QString, QList<DemoJournal::Speaker>> speakers; // by node
    for (const Unit &unit : data.units) {
        ofCluster.insert(unit.name);
        if (unit.activeState.isEmpty())
            continue;
        const DemoJournal::Speaker speaker{
            unit.name, unit.activeState == QLatin1String("failed"), false};
        const QStringList places = unit.global ? idsOf(data.nodes) : QStringList{unit.machineId};
        for (const QString &place : places) {
            if (speakers[place].size() < kMostUnits)
                speakers[place].append(speaker);
        }
    }
    QList<DemoJournal::Speaker> host;
    for (const NodeUnit &unit : engine.units) {
        if (host.size() < kMostOfHost && unit.since.isValid() && !ofCluster.contains(unit.name))
            host.append({unit.name, false, true});
    }
    QMap<QString, DemoJournal> out;
    for (const Node &node : data.nodes)
        out.insert(node.id, DemoJournal(node.id, node.name, speakers.value(node.id) + host));
    return out;
}

} // namespace qd::demo
