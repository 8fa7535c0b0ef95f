// SPDX-License-Identifier: GPL-3.0-or-later
#include "demo_client.h"

#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/journal/export_format.h"
#include "shared/protocol/model/container.h"
#include "shared/protocol/model/etcd_error.h"

#include <QCborArray>
#include <QPointer>

namespace qd::demo {

/// What a stream is about: a unit's journal, or the store.
class DemoStream : public session::ByteStream {
public:
    DemoStream(DemoClient &client, QString method)
        : method(std::move(method))
        , m_client(&client)
    {
        client.m_streams.insert(this);
    }
    ~DemoStream() override
    {
        if (m_client)
            m_client->m_streams.remove(this);
    }
    DemoStream(const DemoStream &) = delete;
    DemoStream &operator=(const DemoStream &) = delete;
    void write(const QByteArray &) override {}
    void close() override {}

    const QString method;
    QString below;       ///< of a watch; empty = everything
    QString node;        ///< of a journal
    JournalQuery query;  ///< of a journal
    bool isLive = false; ///< of a journal that is followed: it has told all that there was

private:
    QPointer<DemoClient> m_client;
};

namespace {

constexpr qsizetype kPageRows = 5'000; // as an agent's

/// Of a unit's text; empty when there is none.
QString hashOf(const QString &text)
{
    return text.isEmpty() ? QString() : QString::number(qHash(text), 16);
}

QByteArray lineOf(const QJsonObject &json)
{
    return compactJson(json) + '\n';
}

template <class Records>
QList<QCborMap> encodeRows(const Records &records)
{
    QList<QCborMap> out;
    for (const auto &record : records)
        out.append(codec::toCbor(record));
    return out;
}

template <class Record>
void upsert(QList<Record> &records, const Record &record, QString Record::*key)
{
    const auto found = std::ranges::find(records, record.*key, key);
    if (found == records.end())
        records.append(record);
    else
        *found = record;
}

/// The entry of `key`, then its visible descendants that sort after `after`, at most `limit`.
QList<StoreEntry> listEntries(
    const QMap<QString, StoreEntry> &store, const QString &key, bool recursive,
    const QString &after = {}, qsizetype limit = -1)
{
    const bool isRoot = key == u"/";
    StoreEntry self = store.value(key);
    self.key = key;
    self.dir = self.dir || isRoot;
    QList<StoreEntry> all{self};
    const QString below = isRoot ? key : key + u'/';
    auto it = store.upperBound(qMax(below, after));
    for (; it != store.end() && it.key().startsWith(below) && all.size() - 1 != limit; ++it) {
        const QString rest = it.key().mid(below.size());
        const bool isHidden = rest.startsWith(u'_') || rest.contains(u"/_");
        if (!isHidden && (recursive || !rest.contains(u'/')))
            all.append(*it);
    }
    return all;
}

/// A container's last two minutes, as if they had been watched.
QList<ContainerUsage> containerSamples(const QString &id)
{
    constexpr qint64 kMiB = 1024 * 1024;
    QList<ContainerUsage> samples;
    ContainerUsage usage{.id = id, .memoryLimitBytes = 256 * kMiB, .processes = 5};
    for (int second = 0; second < 120; ++second) {
        const qint64 load = 60 + qint64(qHash(id, second) % 50) + (second % 45 > 32 ? 220 : 0);
        usage.time = DemoData::moment().addSecs(second);
        usage.cpuMillicores = load;
        usage.memoryBytes = 84 * kMiB + second * kMiB / 4 + load * kMiB / 32;
        usage.receivedBytes += load * 300;
        usage.sentBytes += load * 1'100;
        samples.append(usage);
    }
    return samples;
}

} // namespace

DemoClient::DemoClient(const QString &kind, QObject *parent)
    : CannedClient(DataSet::builtIn(kind), parent)
    , m_data(DemoData::make(kind))
    , m_engine(DemoEngine::make(kind))
{
    connect(this, &CannedClient::published, this, [this](const QString &collection) {
        if (collection == u"nodes" || collection == u"units" || collection == u"raft" ||
            collection == u"fleetTasks")
            publishHealth();
    });
}

Result<QCborMap>
DemoClient::tellOfJournal(const QString &method, const QCborMap &params, const QString &nodeId)
{
    const DemoJournal *const journal = journals().contains(nodeId) ? &journals()[nodeId] : nullptr;
    if (!journal)
        return fail(code::nodeUnreachable, QStringLiteral("Cannot reach the node."));
    if (method == QLatin1String("journal.boots"))
        return QCborMap{{QStringLiteral("items"), codec::listToCbor(journal->boots())}};
    if (method == QLatin1String("journal.usage"))
        return QCborMap{{QStringLiteral("bytes"), journal->size() * 300}};
    QCborArray items;
    const QString field = params.value(QLatin1String("field")).toString();
    for (const QByteArray &value : journal->values(field.toLatin1()))
        items.append(value);
    return QCborMap{{QStringLiteral("items"), items}};
}

Result<QCborMap>
DemoClient::answer(const QString &method, const QCborMap &params, const QString &nodeId)
{
    if (method.startsWith(QLatin1String("journal.")))
        return tellOfJournal(method, params, nodeId);
    const QString name = params.value(QLatin1String("name")).toString();
    if (method == QLatin1String("unit.submit"))
        return submit(params);
    if (method == QLatin1String("unit.cat"))
        return QCborMap{
            {QStringLiteral("text"), m_data.files.value(name)},
            {QStringLiteral("hash"), hashOf(m_data.files.value(name))}};
    if (method == QLatin1String("unit.check"))
        return QCborMap{
            {QStringLiteral("diagnostics"),
             codec::listToCbor(DemoData::check(params.value(QLatin1String("text")).toString()))}};
    if (method == QLatin1String("unit.explain"))
        return explain(name);
    if (method == QLatin1String("store.get"))
        return storeGet(params);
    if (method == QLatin1String("store.set"))
        return storeSet(params);
    if (method == QLatin1String("store.delete"))
        return storeDelete(params);
    if (method == QLatin1String("agent.about"))
        return QCborMap{{QStringLiteral("started"), m_restarts}};
    if (method == QLatin1String("agent.restart")) {
        ++m_restarts;
        return QCborMap();
    }
    if (method == QLatin1String("raft.transfer"))
        return transfer(params.value(QLatin1String("nodeId")).toString());
    if (method == QLatin1String("raft.promote"))
        return promote(params.value(QLatin1String("nodeId")).toString());
    static const QStringList kTasks{
        QStringLiteral("node.drain"),   QStringLiteral("unit.rollout"),
        QStringLiteral("fleet.plan"),   QStringLiteral("fleet.rebalance"),
        QStringLiteral("fleet.cancel"), QStringLiteral("unit.canary"),
        QStringLiteral("unit.promote"), QStringLiteral("unit.rollback")};
    if (kTasks.contains(method))
        return fleetTask(method, params);
    if (method.startsWith(QLatin1String("node."))) {
        const QString target = params.value(QLatin1String("nodeId")).toString();
        if (method == QLatin1String("node.remove"))
            return removeNode(target);
        if (method == QLatin1String("node.demote"))
            return demote(target);
        return setCordon(
            target,
            method == QLatin1String("node.cordon") ? Node::Cordon::Cordoned : Node::Cordon::None);
    }
    if (method.startsWith(QLatin1String("nodeunit.")))
        return nodeUnit(method, params);
    if (method.startsWith(QLatin1String("unit.")))
        return actOnUnit(method.mid(5), name);
    return CannedClient::answer(method, params, nodeId);
}

Result<QCborMap> DemoClient::actOnUnit(const QString &verb, const QString &name)
{
    const auto found = std::ranges::find(m_data.units, name, &Unit::name);
    const QString templateName = name.section(u'@', 0, 0) + "@." + name.section(u'.', -1);
    if (found == m_data.units.end() && m_data.files.contains(templateName) && verb == u"start") {
        ignore(submit(
            {{QLatin1String("name"), name},
             {QLatin1String("text"), m_data.files.value(templateName)}}));
        return actOnUnit(verb, name);
    }
    if (found == m_data.units.end())
        return fail(code::notFound, QStringLiteral("Unit %1 not found.").arg(name));
    if (verb == QLatin1String("destroy")) {
        removeUnit(name);
        m_data.files.remove(name);
        return QCborMap{};
    }
    Unit unit = *found;
    const bool start = verb == QLatin1String("start") || verb == QLatin1String("restart");
    const bool unload = verb == QLatin1String("unload");
    unit.desired = start    ? Unit::Target::Launched
                   : unload ? Unit::Target::Inactive
                            : Unit::Target::Loaded;
    unit.current = unit.desired;
    unit.crashLooping = false;
    unit.restarts = 0;
    unit.result.clear();
    unit.activeState = start ? QStringLiteral("active") : QStringLiteral("inactive");
    unit.subState = start ? QStringLiteral("running") : QStringLiteral("dead");
    if (unload) {
        unit.machineId.clear();
        unit.machineName.clear();
    } else if (unit.machineId.isEmpty() && !m_data.nodes.isEmpty()) {
        unit.machineId = m_data.nodes.first().id;
        unit.machineName = m_data.nodes.first().name;
        unit.reason = QStringLiteral("least loaded of 3");
    }
    setUnit(unit);
    return QCborMap{{QStringLiteral("unit"), codec::toCbor(unit)}};
}

Result<QCborMap> DemoClient::submit(const QCborMap &params)
{
    Unit unit;
    unit.name = params.value(QLatin1String("name")).toString();
    if (!unit.name.contains(QLatin1Char('.')))
        return fail(
            code::badInput,
            QStringLiteral("The name \"%1\" has no type suffix, such as .service.").arg(unit.name));
    const QString text = params.value(QLatin1String("text")).toString();
    const QCborValue known = params.value(QLatin1String("known"));
    if (known.isString() && known.toString() != hashOf(m_data.files.value(unit.name)))
        return fail(
            code::conflict, QStringLiteral("%1 was changed by another client.").arg(unit.name));
    unit.description =
        text.section(QStringLiteral("Description="), 1).section(QLatin1Char('\n'), 0, 0);
    m_data.files.insert(unit.name, text);
    setUnit(unit);
    return QCborMap{{QStringLiteral("unit"), codec::toCbor(unit)}};
}

Result<QCborMap> DemoClient::storeGet(const QCborMap &params) const
{
    const QString key = params.value(QLatin1String("key")).toString();
    const QString after = params.value(QLatin1String("after")).toString();
    if (key != u"/" && !m_data.store.contains(key))
        return fail(code::keyNotFound, QStringLiteral("There is no key %1.").arg(key));
    const bool isRecursive = params.value(QLatin1String("recursive")).toBool() &&
                             !params.value(QLatin1String("after")).isString();
    auto children =
        listEntries(m_data.store, key, isRecursive, after, isRecursive ? -1 : kPageRows + 1);
    const StoreEntry self = children.takeFirst();
    const bool more = !isRecursive && children.size() > kPageRows;
    if (more)
        children.removeLast();
    return QCborMap{
        {QStringLiteral("entry"), codec::toCbor(self)},
        {QStringLiteral("children"), codec::listToCbor(children)},
        {QStringLiteral("more"), more},
        {QStringLiteral("index"), 18'442}};
}

Result<void> DemoClient::checkConditions(const QCborMap &params) const
{
    const QString key = params.value(QLatin1String("key")).toString();
    const bool there = m_data.store.contains(key);
    const QCborValue exist = params.value(QLatin1String("prevExist"));
    const qint64 index = params.value(QLatin1String("prevIndex")).toInteger(0);
    if (exist.isBool() && !exist.toBool() && there)
        return fail(code::keyExists, QStringLiteral("Key already exists (%1)").arg(key));
    if ((index > 0 || exist.toBool()) && !there)
        return fail(code::keyNotFound, QStringLiteral("Key not found (%1)").arg(key));
    const qint64 now = m_data.store.value(key).modifiedIndex;
    if (index > 0 && index != now)
        return fail(
            code::compareFailed, QStringLiteral("Compare failed ([%1 != %2])").arg(index).arg(now));
    return {};
}

Result<QCborMap> DemoClient::storeSet(const QCborMap &params)
{
    QD_TRY(checkConditions(params));
    const QString key = params.value(QLatin1String("key")).toString();
    const bool dir = params.value(QLatin1String("dir")).toBool();
    if (dir) {
        const qint64 index = ++m_index;
        m_data.store.insert(key, StoreEntry{key, {}, true, index, index, {}, 0});
        publishKey(QStringLiteral("set"), m_data.store.value(key), std::nullopt);
    } else {
        setKey(
            key, params.value(QLatin1String("value")).toByteArray(),
            params.value(QLatin1String("ttl")).toInteger(0));
    }
    return QCborMap{
        {QStringLiteral("action"), QStringLiteral("set")},
        {QStringLiteral("entry"), codec::toCbor(m_data.store.value(key))},
        {QStringLiteral("index"), m_index}};
}

Result<QCborMap> DemoClient::storeDelete(const QCborMap &params)
{
    const QString key = params.value(QLatin1String("key")).toString();
    if (!m_data.store.contains(key))
        return fail(code::keyNotFound, QStringLiteral("Key not found (%1)").arg(key));
    QD_TRY(checkConditions(params));
    removeKey(key);
    return QCborMap{
        {QStringLiteral("action"), QStringLiteral("delete")},
        {QStringLiteral("entry"), codec::toCbor(StoreEntry{key, {}, false, 0, 0, {}, 0})},
        {QStringLiteral("index"), m_index}};
}

Result<QCborMap> DemoClient::transfer(const QString &nodeId)
{
    for (RaftStatus &member : m_data.raft) {
        const bool leads = member.nodeId == nodeId;
        member.role = leads ? Node::Role::Leader : Node::Role::Follower;
        member.term += 1;
    }
    publishRaft();
    return QCborMap{{QStringLiteral("nodeId"), nodeId}};
}

Result<QCborMap> DemoClient::demote(const QString &nodeId)
{
    m_data.raft.removeIf([&](const RaftStatus &member) { return member.nodeId == nodeId; });
    publish(QStringLiteral("raft"), {}, {nodeId});
    setWorker(nodeId, true);
    return QCborMap{};
}

void DemoClient::setWorker(const QString &nodeId, bool worker)
{
    const auto found = std::ranges::find(m_data.nodes, nodeId, &Node::id);
    if (found == m_data.nodes.end() || found->worker == worker)
        return;
    Node node = *found;
    node.worker = worker;
    node.role = worker ? Node::Role::None : Node::Role::Follower;
    node.raftId.clear();
    setNode(node);
}

Result<QCborMap> DemoClient::promote(const QString &nodeId)
{
    setWorker(nodeId, false);
    for (RaftStatus &member : m_data.raft) {
        if (member.nodeId == nodeId)
            member.role = Node::Role::Follower;
    }
    publishRaft();
    return QCborMap{};
}

Result<QCborMap> DemoClient::removeNode(const QString &nodeId)
{
    m_data.raft.removeIf([&](const RaftStatus &member) { return member.nodeId == nodeId; });
    m_data.nodes.removeIf([&](const Node &node) { return node.id == nodeId; });
    publish(QStringLiteral("raft"), {}, {nodeId});
    publish(QStringLiteral("nodes"), {}, {nodeId});
    return QCborMap{};
}

Result<QCborMap> DemoClient::setCordon(const QString &nodeId, Node::Cordon cordon)
{
    for (Node node : std::as_const(m_data.nodes)) {
        if (node.id != nodeId)
            continue;
        node.cordon = cordon;
        setNode(node);
        return QCborMap{};
    }
    return fail(code::notFound, QStringLiteral("Node %1 not found.").arg(nodeId));
}

/// What store.read and store.history send before they end.
Result<QByteArray> DemoClient::storeLines(const QString &method, const QCborMap &params) const
{
    const QString key = params.value(QLatin1String("key")).toString();
    const bool recursive = params.value(QLatin1String("recursive")).toBool();
    const QString below = key == QLatin1String("/") ? key : key + QLatin1Char('/');
    if (const auto error = denial())
        return fail(*error);
    QByteArray out;
    if (method == QLatin1String("store.history")) {
        out += lineOf(
            {{QStringLiteral("from"), qMax<qint64>(m_index - 999, 1)},
             {QStringLiteral("to"), m_index}});
        for (const QJsonObject &event : m_events) {
            const QString of = event[QLatin1String("entry")][QLatin1String("key")].toString();
            if (of == key || (recursive && of.startsWith(below)))
                out += lineOf(event);
        }
        return out;
    }
    if (key != QLatin1String("/") && !m_data.store.contains(key))
        return fail(code::keyNotFound, QStringLiteral("Key not found (%1)").arg(key));
    for (const StoreEntry &entry : listEntries(m_data.store, key, recursive))
        out += lineOf(
            {{QStringLiteral("entry"), codec::toJson(entry)}, {QStringLiteral("index"), m_index}});
    return out;
}

Result<QList<QCborMap>> DemoClient::rows(const QString &collection, const QCborMap &params) const
{
    const QString nodeId = params.value(QLatin1String("node")).toString();
    for (const Node &node : m_data.nodes) {
        if (node.id == nodeId && node.state == Node::State::Lost)
            return fail(code::nodeUnreachable, QStringLiteral("Cannot reach the node."));
    }
    const QString unit = params.value(QLatin1String("unit")).toString();
    if (collection == QLatin1String("nodeProcesses"))
        return encodeRows(m_engine.processes(unit, m_second));
    if (collection == QLatin1String("nodeUse"))
        return encodeRows(QList{m_engine.use(unit, m_second)});
    if (collection == QLatin1String("containerUsage"))
        return encodeRows(containerSamples(params.value(QLatin1String("id")).toString()));
    if (collection == QLatin1String("nodes"))
        return encodeRows(m_data.nodes);
    if (collection == QLatin1String("units"))
        return encodeRows(m_data.units);
    if (collection == QLatin1String("nodeUnits"))
        return encodeRows(m_engine.units);
    if (collection == QLatin1String("nodeJobs"))
        return encodeRows(m_engine.jobs);
    if (collection == QLatin1String("fleetTasks"))
        return encodeRows(m_tasks);
    if (collection == QLatin1String("raft"))
        return encodeRows(m_data.raft);
    if (collection == QLatin1String("health"))
        return healthRows();
    if (collection != QLatin1String("store"))
        return CannedClient::rows(collection, params);
    const QString prefix = params.value(QLatin1String("key")).toString() + u'/';
    QList<QCborMap> out;
    for (const StoreEntry &entry : m_data.store) {
        if (entry.key.startsWith(prefix))
            out.append(codec::toCbor(entry));
    }
    return out;
}

std::unique_ptr<session::ByteStream>
DemoClient::open(const QString &method, const QCborMap &params, const session::CallOptions &options)
{
    if (!dataSet().replies(method).isEmpty())
        return CannedClient::open(method, params, options);
    auto stream = std::make_unique<DemoStream>(*this, method);
    if (const QString key = params.value(QLatin1String("key")).toString(); key.size() > 1)
        stream->below = key;
    if (method == QLatin1String("store.read") || method == QLatin1String("store.history")) {
        recordCall(method);
        if (!isLoading())
            QTimer::singleShot(
                0, stream.get(), [raw = stream.get(), lines = storeLines(method, params)] {
                    if (lines)
                        Q_EMIT raw->received(*lines);
                    Q_EMIT raw->ended(lines ? Error{} : lines.error());
                });
        return stream;
    }
    if (method == QLatin1String("journal.read")) {
        stream->node = options.node;
        const auto query =
            codec::fromCbor<JournalQuery>(params.value(QLatin1String("query")).toMap());
        stream->query = query.value_or(JournalQuery());
        QTimer::singleShot(0, stream.get(), [this, raw = stream.get()] { tellJournal(*raw); });
    }
    return stream;
}

QMap<QString, DemoJournal> &DemoClient::journals()
{
    if (m_journals.isEmpty())
        m_journals = journalsOf(m_data, m_engine);
    return m_journals;
}

void DemoClient::tellJournal(DemoStream &stream)
{
    if (isLoading())
        return;
    const auto node = std::ranges::find(m_data.nodes, stream.node, &Node::id);
    if (state() != State::Connected) {
        Q_EMIT stream.ended(
            {code::unreachable, QStringLiteral("Not connected to a cluster."), {}, nullptr});
        return;
    }
    if (node == m_data.nodes.end() || node->state == Node::State::Lost) {
        Q_EMIT stream.ended(
            {code::nodeUnreachable,
             QStringLiteral("Cannot reach %1")
                 .arg(node == m_data.nodes.end() ? stream.node : node->name),
             {},
             nullptr});
        return;
    }
    QByteArray bytes = journals()[stream.node].read(stream.query);
    if (stream.query.follow)
        journal::appendLive(bytes, DemoData::moment().toMSecsSinceEpoch() * 1'000);
    stream.isLive = stream.query.follow;
    const QPointer<DemoStream> alive(&stream);
    if (!bytes.isEmpty())
        Q_EMIT stream.received(bytes);
    if (alive && !stream.query.follow)
        Q_EMIT stream.ended({});
}

void DemoClient::measure(int seconds)
{
    for (int i = 0; i < seconds; ++i) {
        ++m_second;
        publishAll(QStringLiteral("nodeProcesses"));
        publishAll(QStringLiteral("nodeUse"));
    }
}

void DemoClient::loseConnection(const QString &why)
{
    const Error error{code::unreachable, why, {}, nullptr};
    setState(State::Reconnecting);
    const auto streams = m_streams;
    for (DemoStream *stream : streams) {
        stream->isLive = false;
        Q_EMIT stream->ended(error);
    }
    Q_EMIT trouble(error);
}

void DemoClient::setQuorum(const QuorumStatus &status)
{
    publish(QStringLiteral("quorum"), {codec::toCbor(status)}, {});
}

void DemoClient::setUnit(const Unit &unit)
{
    upsert(m_data.units, unit, &Unit::name);
    publish(QStringLiteral("units"), {codec::toCbor(unit)}, {});
}

void DemoClient::setNodeUnit(const NodeUnit &unit)
{
    upsert(m_engine.units, unit, &NodeUnit::name);
    publish(QStringLiteral("nodeUnits"), {codec::toCbor(unit)}, {});
}

void DemoClient::removeUnit(const QString &name)
{
    m_data.units.removeIf([&name](const Unit &unit) { return unit.name == name; });
    publish(QStringLiteral("units"), {}, {name});
}

void DemoClient::setNode(const Node &node)
{
    upsert(m_data.nodes, node, &Node::id);
    publish(QStringLiteral("nodes"), {codec::toCbor(node)}, {});
}

void DemoClient::publishKey(
    const QString &action, const StoreEntry &entry, const std::optional<StoreEntry> &previous)
{
    QJsonObject event{
        {QStringLiteral("action"), action},
        {QStringLiteral("entry"), codec::toJson(entry)},
        {QStringLiteral("index"), m_index}};
    if (previous)
        event.insert(QStringLiteral("previous"), codec::toJson(*previous));
    m_events.append(event);
    const auto streams = m_streams;
    for (DemoStream *stream : streams) {
        const bool wants = stream->below.isEmpty() || entry.key == stream->below ||
                           entry.key.startsWith(stream->below + QLatin1Char('/'));
        if (stream->method == QLatin1String("store.watch") && wants)
            Q_EMIT stream->received(lineOf(event));
    }
}

void DemoClient::setKey(const QString &key, const QByteArray &value, qint64 ttl)
{
    std::optional<StoreEntry> previous;
    if (m_data.store.contains(key))
        previous = m_data.store.value(key);
    m_data.putKey(key, value, ttl);
    StoreEntry &entry = m_data.store[key];
    entry.modifiedIndex = ++m_index;
    entry.createdIndex = previous ? previous->createdIndex : m_index;
    publishKey(QStringLiteral("set"), entry, previous);
}

void DemoClient::removeKey(const QString &key)
{
    const StoreEntry was = m_data.store.value(key);
    m_data.store.removeIf([&key](const auto &entry) {
        return entry.key() == key || entry.key().startsWith(key + QLatin1Char('/'));
    });
    ++m_index;
    publishKey(
        QStringLiteral("delete"), StoreEntry{key, {}, was.dir, was.createdIndex, m_index, {}, 0},
        was);
}

void DemoClient::log(const JournalLine &line)
{
    // Where the unit is; or on the node that the line names.
    QString id = m_data.nodes.value(0).id;
    for (const Unit &unit : std::as_const(m_data.units))
        id = unit.name == line.unit && !unit.machineId.isEmpty() ? unit.machineId : id;
    for (const Node &node : std::as_const(m_data.nodes))
        id = node.name == line.nodeName ? node.id : id;
    const JournalRecord record = journals()[id].append(line);
    JournalQuery only;
    only.cursor = QString::fromLatin1(record.cursor);
    only.lines = 1;
    const QByteArray bytes = journals()[id].read(only);
    const auto streams = m_streams;
    for (DemoStream *stream : streams) {
        if (stream->node == id && stream->isLive && DemoJournal::fits(stream->query, record))
            Q_EMIT stream->received(bytes);
    }
}

void DemoClient::tick(int second)
{
    if (m_data.raft.size() < 3)
        return;
    // Until second 45 the first node leads in term 3; then it is gone for a while, and comes back.
    const qint64 base = second < 45 ? 3 : 4;
    const int leader = second < 45 ? 0 : 1;
    for (int i = 0; i < 3; ++i) {
        RaftStatus &member = m_data.raft[i];
        const bool electing = second >= 42 && second < 45;
        member.reachable = !(i == 0 && second >= 42 && second < 66);
        member.role = i == leader ? Node::Role::Leader : Node::Role::Follower;
        if (electing)
            member.role = i == 1 ? Node::Role::Candidate : Node::Role::Follower;
        member.term = electing && i == 1 ? 4 : base;
        if (!member.reachable)
            continue;
        const int wave = 30 + int(qHash(second * 7) % 28) + (second % 30 > 22 ? 60 : 0);
        member.proposalsPerSecond = i == leader && !electing ? wave : 0;
        member.syncMs = 0.9 + i * 0.5 + double(qHash(second * 13 + i) % 70) / 100 +
                        (i == 2 && second % 40 > 34 ? 6 : 0);
        member.commitMs = i == leader && !electing
                              ? 1.6 + double(qHash(second * 17) % 90) / 100 + (wave > 60 ? 2.2 : 0)
                              : 0;
        const qint64 lag = i == 2 ? 830 : i == leader ? 0 : 2;
        member.lastIndex = 14'000 + second * 37 - lag;
        member.commitIndex = member.lastIndex - (i == leader ? 2 : 0);
        member.appliedIndex = member.commitIndex - (i == 2 ? 8 : 0);
        member.firstIndex = 10'001;
    }
    publishRaft();
}

void DemoClient::publishRaft()
{
    m_data.setPeers();
    publishAll(QStringLiteral("raft"));
}

} // namespace qd::demo
