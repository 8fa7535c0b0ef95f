// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/ledger.h"

#include "agent/operations/alerts/engine/records.h"
#include "agent/operations/automations/engine/keys.h"
#include "agent/store/client/operations.h"

namespace qd::automations {
namespace {

constexpr qsizetype kKeptRuns = 20;

tl::unexpected<Error> noAutomation(const QString &name)
{
    return fail(code::notFound, "No automation is named \"" + name.left(100) + '"');
}

QString historyKey(const QString &name, qint64 number)
{
    return kHistory + name + u'/' + QString::number(number);
}

store::WriteRequest deleteTree(const QString &key)
{
    store::WriteRequest request = store::deleteRequest(key);
    request.dir = request.recursive = true;
    return request;
}

} // namespace

Ledger::Ledger(store::StoreClient &store, const Changed &changed)
    : m_store(store)
    , m_mirror(
          store, kRoot,
          {.put = [this](const store::Node &node) { load(node); },
           .remove = [this](const QString &key) { unload(key); },
           .changed =
               [this, changed] {
                   if (!m_changed.isEmpty())
                       changed(std::exchange(m_changed, {}));
               }})
{
}

void Ledger::load(const store::Node &node)
{
    const QString name = node.key.section(u'/', -1);
    if (node.dir)
        return;
    if (node.key.startsWith(kRecords)) {
        m_entries.insert(name, {kFormat.decode<Record>(node.value), node.modifiedIndex});
        m_changed.insert(name);
    } else if (node.key.startsWith(kLeases)) {
        const QString token = QString::fromLatin1(node.value);
        if (std::exchange(m_leases[name], token) != token)
            m_changed.insert(name);
    } else if (node.key.startsWith(kHistory)) {
        const auto run = kFormat.decode<AutomationRun>(node.value);
        const QString owner = node.key.section(u'/', -2, -2);
        m_changed.insert(owner);
        m_history[owner][name.toLongLong()] = run ? *run
                                                  : AutomationRun{
                                                        .id = owner + u'/' + name,
                                                        .name = owner,
                                                        .number = name.toLongLong(),
                                                        .state = "unknown",
                                                        .message = run.error().text()};
    }
}

void Ledger::unload(const QString &key)
{
    const auto drop = [&](auto &map, const QString &directory) {
        erase_if(map, [&](const auto &each) {
            const bool isGone = store::isAtOrBelow(directory + each.key(), key);
            if (isGone)
                m_changed.insert(each.key());
            return isGone;
        });
    };
    drop(m_entries, kRecords);
    drop(m_leases, kLeases);
    drop(m_history, kHistory);
    const auto runs = m_history.find(key.section(u'/', -2, -2));
    if (runs != m_history.end() && key.startsWith(kHistory + runs.key() + u'/')) {
        runs->remove(key.section(u'/', -1).toLongLong());
        m_changed.insert(runs.key());
    }
}

Result<Record> Ledger::find(const QString &name) const
{
    const auto found = m_entries.constFind(name);
    return found == m_entries.constEnd() ? noAutomation(name) : found->record;
}

QList<AutomationRun> Ledger::runs(const QString &name) const
{
    QMap<qint64, AutomationRun> all = m_history.value(name);
    const Record record = find(name).value_or(Record());
    for (const auto &run : {record.last, record.current}) {
        if (run)
            all.insert(run->number, *run);
    }
    for (const AutomationRun &run : record.queue)
        all.insert(run.number, run);
    return all.values();
}

bool Ledger::isArchived(const AutomationRun &run) const
{
    return m_history.value(run.name).contains(run.number);
}

Task<> Ledger::sync()
{
    const auto read = co_await store::quorumGet(m_store, kRoot);
    if (!isOkOrKeyNotFound(read))
        co_return fail(read.error());
    if (!m_mirror.isReady())
        co_return fail(code::noLeader, "This node has not read the store yet");
    co_return {};
}

Task<> Ledger::save(const Record &record, quint64 index)
{
    return write(store::ifUnchanged(
        store::putRequest(kRecords + record.definition.name, kFormat.encode(record)), index));
}

Task<> Ledger::edit(const QString &name, const std::function<Result<void>(Record &)> &change)
{
    const auto apply = [name, change](const Result<QByteArray> &stored) -> Result<QByteArray> {
        if (!stored)
            return noAutomation(name);
        auto record = kFormat.decode<Record>(*stored);
        QD_TRY(record);
        QD_TRY(change(*record));
        return kFormat.encode(*record);
    };
    // No record has the name "-".
    return store::editKey(m_store, kRecords + (isAutomationName(name) ? name : "-"), apply);
}

Task<> Ledger::clearHistory(const QString &name)
{
    return write(deleteTree(kHistory + name));
}

Task<> Ledger::clearAlerts(const QString &name)
{
    return write(store::deleteRequest(alerts::kReportsKey + u'/' + kIdentityPrefix + name));
}

Task<> Ledger::savePayload(const QString &name, const QString &revision, const Payload &payload)
{
    return write(store::putRequest(kPayloads + name + u'/' + revision, kFormat.encode(payload)));
}

Task<> Ledger::removePayload(const QString &name, const QString &revision)
{
    return write(store::deleteRequest(kPayloads + name + u'/' + revision));
}

Task<> Ledger::acquire(const QString &name, const QString &token)
{
    return write(store::createRequest(kLeases + name, token.toLatin1(), kLeaseTime.count()));
}

Task<> Ledger::renew(const QString &name, const QString &token)
{
    auto request = store::putRequest(kLeases + name, token.toLatin1(), kLeaseTime.count());
    request.prevValue = request.value;
    return write(request);
}

Task<> Ledger::release(const QString &name, const QString &token)
{
    auto request = store::deleteRequest(kLeases + name);
    request.prevValue = token.toLatin1();
    return write(request);
}

// NOLINTBEGIN(performance-unnecessary-value-param): coroutines
Task<> Ledger::write(store::WriteRequest request)
{
    const auto written = co_await store::write(m_store, request);
    const bool isDelete = request.kind == store::WriteRequest::Kind::Delete;
    if (!written && !(isDelete && isKeyNotFound(written)))
        co_return fail(written.error());
    co_return {};
}

Task<> Ledger::archive(AutomationRun run)
{
    QList<qint64> numbers = m_history.value(run.name).keys();
    while (numbers.size() >= kKeptRuns)
        QD_CO_TRY(co_await write(store::deleteRequest(historyKey(run.name, numbers.takeFirst()))));
    co_return co_await write(
        store::putRequest(historyKey(run.name, run.number), kFormat.encode(run)));
}

Task<> Ledger::remove(QString name)
{
    QD_CO_TRY(co_await clearAlerts(name));
    QD_CO_TRY(co_await write(deleteTree(kPayloads + name)));
    QD_CO_TRY(co_await write(store::deleteRequest(kRecords + name)));
    co_return co_await clearHistory(name);
}

Task<Payload> Ledger::payload(QString name, QString revision)
{
    const auto stored = co_await store::quorumGet(m_store, kPayloads + name + u'/' + revision);
    if (!stored)
        co_return fail(stored.error().during("Cannot read the script"));
    co_return kFormat.decode<Payload>(stored->node.value);
}
// NOLINTEND(performance-unnecessary-value-param)

} // namespace qd::automations
