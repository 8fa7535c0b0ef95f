// SPDX-License-Identifier: GPL-3.0-or-later
#include "demo_data.h"

#include "data_set.h"

#include <QCryptographicHash>
#include <utility>

namespace qd::demo {
namespace {

QString hexOf(const QString &seed, int digits)
{
    const QByteArray hash =
        QCryptographicHash::hash(seed.toUtf8(), QCryptographicHash::Sha1).toHex();
    return QString::fromLatin1(hash.left(digits));
}

/// `machines` nodes with ten units each; the first three stay the cluster's members. A few nodes
/// are lost or cordoned, and a few units have failed or are unscheduled.
void makeFleet(DemoData &data, const DataSet &source, int machines)
{
    const QList<Node> members = std::exchange(data.nodes, {});
    for (int i = 0; i < machines; ++i) {
        Node node = members.value(i, members.first());
        node.id = hexOf(QStringLiteral("machine%1").arg(i + 1), 32);
        node.raftId = hexOf(QStringLiteral("raft%1").arg(i + 1), 16);
        node.name = QStringLiteral("node-%1").arg(i + 1, 4, 10, QLatin1Char('0'));
        node.address = QStringLiteral("10.20.%1.%2").arg(i / 250).arg(i % 250 + 1);
        node.lastSeen = DemoData::moment().addMSecs(-700 * (i + 1));
        node.metadata.insert(QStringLiteral("zone"), QString(QChar('a' + i % 3)));
        node.metadata.insert(QStringLiteral("rack"), QString::number(i / 40 + 1));
        node.role = i < members.size() ? node.role : Node::Role::Proxy;
        node.state = i % 311 == 310 ? Node::State::Lost : Node::State::Ready;
        node.cordon = i % 97 == 11 ? Node::Cordon::Cordoned : Node::Cordon::None;
        data.nodes.append(node);
        if (i < data.raft.size())
            data.raft[i].nodeName = node.name;
    }
    const QCborArray templates = source.fixture("fleetTemplates").toArray();
    const auto running = decodeRecord<Unit>(source.fixture("fleetUnit"));
    const auto failed = decodeRecord<Unit>(source.fixture("failedFleetUnit"));
    data.units.clear();
    for (int i = 0; i < machines * 10; ++i) {
        Unit unit = i % 457 == 8 ? failed : running;
        unit.name = QStringLiteral("%1@%2.service")
                        .arg(templates.at(i % 10).toString())
                        .arg(i / 10 + 1, 4, 10, QLatin1Char('0'));
        if (i % 1'999 == 1'998) {
            unit.current = Unit::Target::Inactive;
            unit.activeState.clear();
        } else {
            unit.machineId = data.nodes.at(i / 10).id;
            unit.machineName = data.nodes.at(i / 10).name;
        }
        data.units.append(unit);
    }
}

/// Writes the keys in file order, which determines their indexes. The first row is the model for
/// the presence key of each node.
void addKeys(DemoData &data, const QList<StoreEntry> &keys)
{
    for (const Node &node : std::as_const(data.nodes)) {
        data.putKey(
            QStringLiteral("/_coreos.com/fleet/machines/%1/object").arg(node.id),
            keys.value(0).value, keys.value(0).ttl);
    }
    for (const StoreEntry &entry : keys) {
        if (!data.store.contains(entry.key))
            data.putKey(entry.key, entry.value, entry.ttl);
    }
}

/// Fills in what follows from the rows: unit files, unit counts and presence.
void deriveFields(DemoData &data, const QString &unitFile)
{
    QHash<QString, int> counts;
    int globals = 0;
    for (const Unit &unit : std::as_const(data.units)) {
        const QString program = unit.name.section(u'.', 0, 0).section(u'@', 0, 0);
        data.files.insert(
            unit.name, substitute(
                           unitFile, {{QStringLiteral("description"), unit.description},
                                      {QStringLiteral("program"), program}}));
        ++(unit.global ? globals : counts[unit.machineId]);
    }
    for (Node &node : data.nodes) {
        node.unitCount = counts.value(node.id) + globals;
        node.presence = node.state == Node::State::Lost ? 0 : 30;
    }
    data.setPeers();
}

} // namespace

QDateTime DemoData::moment()
{
    return {QDate(2024, 5, 14), QTime(9, 41, 12), Qt::UTC};
}

void DemoData::putKey(const QString &key, const QByteArray &value, qint64 ttl)
{
    const qint64 index = 18'000 + store.size() * 7;
    for (qsizetype slash = key.indexOf(QLatin1Char('/'), 1); slash > 0;
         slash = key.indexOf(QLatin1Char('/'), slash + 1)) {
        const QString dir = key.left(slash);
        if (!store.contains(dir))
            store.insert(dir, StoreEntry{dir, {}, true, index, index, {}, 0});
    }
    store.insert(key, StoreEntry{key, value, false, index, index, {}, ttl});
}

void DemoData::raiseAlarms()
{
    const DataSet source = DataSet::builtIn();
    for (RaftStatus &member : raft)
        member.alarms = {decodeRecord<Alarm>(source.fixture("divergedAlarm"))};
    raft.last().reachable = false;
    raft[1].alarms.prepend(decodeRecord<Alarm>(source.fixture("noSpaceAlarm")));
}

void DemoData::setPeers()
{
    for (RaftStatus &leader : raft) {
        leader.peers.clear();
        for (const RaftStatus &member : std::as_const(raft)) {
            if (leader.role != Node::Role::Leader || member.raftId == leader.raftId)
                continue;
            RaftPeer peer;
            peer.raftId = member.raftId;
            peer.name = member.nodeName;
            peer.matchIndex = member.lastIndex;
            peer.nextIndex = member.lastIndex + 1;
            peer.active = member.reachable;
            const bool far = leader.lastIndex - member.lastIndex > 100;
            peer.state = !member.reachable ? QStringLiteral("probe")
                         : far             ? QStringLiteral("snapshot")
                                           : QStringLiteral("replicate");
            peer.inflight = member.reachable && !far ? 3 : 0;
            peer.inflightBytes = peer.inflight * 1'480;
            peer.snapshotBytes = far && member.reachable ? 41'943'040 : 0;
            peer.snapshotSent = peer.snapshotBytes / 5 * 2;
            peer.learner = member.role == Node::Role::Learner;
            leader.peers.append(peer);
        }
    }
}

DemoData DemoData::make(const QString &kind)
{
    const DataSet source = DataSet::builtIn(kind);
    DemoData data;
    data.nodes = decodeRecords<Node>(source.rows(QStringLiteral("nodes")));
    data.units = decodeRecords<Unit>(source.rows(QStringLiteral("units")));
    data.raft = decodeRecords<RaftStatus>(source.rows(QStringLiteral("raft")));
    bool isNumber = false;
    const int rows = kind.toInt(&isNumber);
    const QList<Unit> models = isNumber ? std::exchange(data.units, {}) : QList<Unit>();
    for (int i = 0; i < rows; ++i) {
        Unit unit = models.at(i % models.size());
        unit.name = QStringLiteral("load-%1.service").arg(i, 6, 10, QLatin1Char('0'));
        data.units.append(unit);
    }
    if (kind.startsWith(QLatin1String("keys:"))) {
        const int keys = kind.mid(5).toInt();
        for (int i = 0; i < keys; ++i)
            data.putKey(
                QStringLiteral("/load/key-%1").arg(i, 6, 10, QLatin1Char('0')),
                QByteArray("value ") + QByteArray::number(i));
    }
    if (kind.startsWith(QLatin1String("fleet:")))
        makeFleet(data, source, kind.mid(6).toInt());
    if (!isNumber)
        addKeys(data, decodeRecords<StoreEntry>(source.rows(QStringLiteral("store"))));
    deriveFields(data, source.fixture("unitFile").toString());
    return data;
}

bool DemoData::isKind(const QString &kind)
{
    static const QStringList words{QStringLiteral("normal"),  QStringLiteral("hostile"),
                                   QStringLiteral("empty"),   QStringLiteral("loading"),
                                   QStringLiteral("failing"), QStringLiteral("mesh")};
    const bool isFleet = kind.startsWith(QLatin1String("fleet:"));
    const bool isOfMany = isFleet || kind.startsWith(QLatin1String("keys:"));
    bool isNumber = false;
    const int number = kind.mid(isOfMany ? kind.indexOf(QLatin1Char(':')) + 1 : 0).toInt(&isNumber);
    return words.contains(kind) || (isNumber && number >= (isFleet ? 3 : 0));
}

QList<JournalLine> DemoData::journal(const QString &unit, const QString &node, int count)
{
    static const auto samples =
        decodeRecords<JournalLine>(DataSet::builtIn().fixture("journalLines").toArray());
    QList<JournalLine> out;
    for (int i = 0; i < count; ++i) {
        JournalLine line =
            samples.at(i == 0 ? 0 : 1 + qsizetype(qHash(i * 31) % size_t(samples.size() - 1)));
        line.time = moment().addMSecs(-qint64(count - i) * 1'370);
        line.unit = unit;
        line.identifier = unit.section(QLatin1Char('.'), 0, 0).left(24);
        line.pid = 4711;
        line.nodeName = node;
        out.append(line);
    }
    return out;
}

QList<UnitDiagnostic> DemoData::check(const QString &text)
{
    QList<UnitDiagnostic> out;
    const auto add = [&out](int line, UnitDiagnostic::Severity severity, const QString &message) {
        UnitDiagnostic one;
        one.line = line;
        one.severity = severity;
        one.message = message;
        out.append(one);
    };
    int number = 0;
    bool starts = false;
    for (const QString &line : text.split(QLatin1Char('\n'))) {
        ++number;
        if (line.trimmed().isEmpty() || line.startsWith(QLatin1Char('#')))
            continue;
        if (line.startsWith(QLatin1Char('['))) {
            if (!line.trimmed().endsWith(QLatin1Char(']')))
                add(number, UnitDiagnostic::Severity::Error,
                    QStringLiteral("The section name has no closing bracket."));
        } else if (!line.contains(QLatin1Char('='))) {
            add(number, UnitDiagnostic::Severity::Error,
                QStringLiteral(
                    "Missing '=': a line is a section, a key with a value, or a comment."));
        } else if (line.startsWith(QLatin1String("ExecStart="))) {
            starts = true;
            const QString command = line.section(QLatin1Char('='), 1);
            if (!command.isEmpty() && !command.contains(QLatin1Char('/')))
                add(number, UnitDiagnostic::Severity::Error,
                    QStringLiteral("The command's path is not absolute: %1").arg(command));
        } else if (line.startsWith(QLatin1String("Restrat="))) {
            add(number, UnitDiagnostic::Severity::Warning,
                QStringLiteral("Unknown key Restrat in [Service]; did you mean Restart?"));
        }
    }
    if (!starts)
        add(1, UnitDiagnostic::Severity::Error, QStringLiteral("The service has no ExecStart=."));
    return out;
}

} // namespace qd::demo
