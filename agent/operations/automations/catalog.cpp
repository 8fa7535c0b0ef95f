// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/catalog.h"

#include "agent/operations/alerts/engine/records.h"

namespace qd::automations {
namespace {

using operations::commit;

constexpr qsizetype kKeptRuns = 20;

tl::unexpected<Error> noAutomation(const QString &name)
{
    return fail(code::notFound, "No automation is named \"" + name.left(100) + '"');
}

} // namespace

QStringList Catalog::names() const
{
    QStringList all = records.all().keys() + records.errors().keys();
    all.sort();
    return all;
}

Result<Record> Catalog::find(const QString &name) const
{
    return records.indexOf(name) == 0 ? noAutomation(name) : records.get(name);
}

QString Catalog::lease(const QString &name) const
{
    const auto read = store.getLocal({.key = kLeases + name}); // its watch may be behind
    return QString::fromLatin1(read ? read->node.value : leases.all().value(name));
}

QMap<qint64, AutomationRun> Catalog::archived(const QString &name) const
{
    QMap<qint64, AutomationRun> found;
    const QString prefix = name + u'/';
    const auto &all = history.all();
    for (auto it = all.lowerBound(prefix); it != all.end() && it.key().startsWith(prefix); ++it)
        found.insert(it.key().mid(prefix.size()).toLongLong(), *it);
    for (const auto &[id, error] : history.errors().asKeyValueRange()) {
        if (const qint64 number = id.mid(prefix.size()).toLongLong(); id.startsWith(prefix))
            found[number] = {
                .id = id,
                .name = name,
                .number = number,
                .state = "unknown",
                .message = error.text()};
    }
    return found;
}

QList<AutomationRun> Catalog::runs(const QString &name) const
{
    QMap<qint64, AutomationRun> all = archived(name);
    const Record record = records.all().value(name);
    for (const auto &run : {record.last, record.current}) {
        if (run)
            all.insert(run->number, *run);
    }
    for (const AutomationRun &run : record.queue)
        all.insert(run.number, run);
    return all.values();
}

Task<> Catalog::edit(const QString &name, const std::function<Result<void>(Record &)> &change) const
{
    const auto apply = [name, change](Record &record) {
        return record.definition.name.isEmpty() ? noAutomation(name) : change(record);
    };
    return records.edit(apply, isAutomationName(name) ? name : "-"); // no record has that name
}

Task<> Catalog::clearAlerts(const QString &name) const
{
    return commit(store, store::deleteRequest(alerts::kReportsKey + u'/' + kIdentityPrefix + name));
}

Task<> Catalog::acquire(const QString &name, const QString &token) const
{
    return commit(
        store, store::createRequest(kLeases + name, token.toLatin1(), kLeaseTime.count()));
}

Task<> Catalog::renew(const QString &name, const QString &token) const
{
    auto request = store::putRequest(kLeases + name, token.toLatin1(), kLeaseTime.count());
    request.prevValue = request.value;
    return commit(store, request);
}

Task<> Catalog::release(const QString &name, const QString &token) const
{
    auto request = store::deleteRequest(kLeases + name);
    request.prevValue = token.toLatin1();
    return commit(store, request);
}

Task<> Catalog::archive(AutomationRun run) const
{
    QList<qint64> numbers = archived(run.name).keys();
    while (numbers.size() >= kKeptRuns)
        QD_CO_TRY(co_await history.remove(run.name + u'/' + QString::number(numbers.takeFirst())));
    co_return co_await history.put(run.name + u'/' + QString::number(run.number), run);
}

Task<> Catalog::remove(QString name) const
{
    store::WriteRequest payloads = store::deleteRequest(kPayloads + name);
    payloads.dir = payloads.recursive = true;
    QD_CO_TRY(co_await clearAlerts(name));
    QD_CO_TRY(co_await commit(store, payloads));
    QD_CO_TRY(co_await records.remove(name));
    co_return co_await history.remove(name);
}

Task<Payload> readPayload(store::StoreClient &store, QString name, QString revision)
{
    const auto stored = co_await store::quorumGet(store, kPayloads + name + u'/' + revision);
    if (!stored)
        co_return fail(stored.error().during("Cannot read the script"));
    co_return kFormat.decode<Payload>(stored->node.value);
}

} // namespace qd::automations
