// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/stored_state.h"

#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"

#include <QRandomGenerator>

namespace qd::update::server {
namespace {

/// Names are in hexadecimal, because they may contain a slash or start with an underscore.
QString populationKey(Origin origin, const char *kind, const QString &name)
{
    return QStringLiteral("%1/%2/%3/%4")
        .arg(
            kRootKey, origin == Origin::Member ? "members" : "external", kind,
            QString::fromLatin1(name.toUtf8().toHex()));
}

template <class Record>
Result<void> decodeInto(Record &target, const QByteArray &value)
{
    return decodeRecord<Record>(value).map([&target](const Record &record) { target = record; });
}

template <class Record>
Result<void> decodeInto(QMap<QString, Record> &map, const QString &name, const QByteArray &value)
{
    if (!value.isEmpty())
        return decodeRecord<Record>(value).map([&](const Record &record) { map[name] = record; });
    map.remove(name);
    return {};
}

} // namespace

bool shouldRetrySwap(const Error &error)
{
    return isLostRace(error) || error.code == code::unknownOutcome;
}

QString ledgerKey(Origin origin, const QString &group)
{
    return populationKey(origin, "rollouts", group);
}

QString instanceKey(Origin origin, const QString &machineId)
{
    return populationKey(origin, "instances", machineId);
}

StoredState::StoredState(store::StoreClient &store)
    : m_store(store)
    , m_mirror(
          store, {.key = kRootKey},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { applyEvent(event); },
           .interrupted = {}})
{
    m_mirror.start();
}

void StoredState::reset(const store::Node *root)
{
    QHash<QString, const store::Node *> leaves;
    if (root)
        store::forEachNode(*root, [&leaves](const store::Node &node) {
            if (!node.dir)
                leaves.insert(node.key, &node);
        });
    for (const QString &key : m_entries.keys()) {
        if (!leaves.contains(key))
            apply(key, {}, 0, m_mirror.index());
    }
    for (const store::Node *leaf : std::as_const(leaves))
        apply(leaf->key, leaf->value, leaf->modifiedIndex, m_mirror.index());
    Q_EMIT changed();
}

void StoredState::applyEvent(const store::Event &event)
{
    const store::Node &node = event.node;
    if (!store::isRemoval(event)) {
        apply(node.key, node.value, node.modifiedIndex, m_mirror.index());
    } else {
        for (const QString &key : m_entries.keys()) {
            if (store::isAtOrBelow(key, node.key))
                apply(key, {}, 0, m_mirror.index());
        }
    }
    Q_EMIT changed();
}

/// Records that the key had this value at the store index `asOf`. True if that is news.
bool StoredState::apply(
    const QString &key, const QByteArray &value, quint64 modifiedIndex, quint64 asOf)
{
    Entry entry = m_entries.value(key);
    if (asOf < std::max(entry.asOfIndex, m_mirror.index()))
        return false;
    const bool isNew = entry.modifiedIndex != modifiedIndex;
    if (isNew)
        entry.decoded = decode(key, value);
    if (modifiedIndex == 0 && asOf == m_mirror.index())
        m_entries.remove(key);
    else
        m_entries.insert(key, {modifiedIndex, asOf, entry.decoded});
    return isNew;
}

Result<void> StoredState::decode(const QString &key, const QByteArray &value)
{
    if (key == kCatalogKey)
        return decodeInto(m_state.catalog, value);
    if (key == kHistoryKey)
        return decodeInto(m_state.history, value);
    const QString name = QString::fromUtf8(QByteArray::fromHex(key.section('/', -1).toLatin1()));
    for (const Origin origin : {Origin::Member, Origin::External}) {
        Population &population = origin == Origin::Member ? m_state.members : m_state.external;
        if (key == ledgerKey(origin, name))
            return decodeInto(population.ledgers, name, value);
        if (key == instanceKey(origin, name))
            return decodeInto(population.instances, name, value);
    }
    return {};
}

Result<void> StoredState::checkReadable(const QString &key) const
{
    const Result<void> decoded = m_entries.value(key).decoded;
    return decoded ? decoded : fail(decoded.error().during("Cannot read " + key));
}

Task<> StoredState::refresh(QString key)
{
    const auto read = co_await store::quorumGet(m_store, key);
    if (!isOkOrKeyNotFound(read))
        co_return fail(read.error().during("Cannot read the update server's state"));
    const store::Node node = read ? read->node : store::Node();
    if (apply(key, node.value, node.modifiedIndex, store::storeIndex(read)))
        Q_EMIT changed();
    co_return checkReadable(key);
}

Task<> StoredState::swap(QString key, QByteArray value, qint64 ttl)
{
    const Entry entry = m_entries.value(key);
    if (!entry.decoded || (value.isEmpty() && entry.modifiedIndex == 0))
        co_return entry.decoded;
    if (value.size() > kMaxRecordBytes)
        co_return fail(code::limit, "The record " + key + " would be larger than 1 MiB");
    const bool isDelete = value.isEmpty();
    const auto request = store::ifUnchanged(
        isDelete ? store::deleteRequest(key) : store::putRequest(key, value, ttl),
        entry.modifiedIndex);
    QD_CO_TRY_ASSIGN(written, co_await store::write(m_store, request));
    const quint64 index = written->node.modifiedIndex;
    if (apply(request.key, request.value, isDelete ? 0 : index, index))
        Q_EMIT changed();
    co_return {};
}

Task<> StoredState::edit(QString key, std::function<Result<Change>()> compute)
{
    constexpr int maxAttempts = 30;
    const QString target = std::move(key);
    const auto next = std::move(compute);
    for (int attempt = 0; attempt < maxAttempts; ++attempt) {
        if (attempt > 1) {
            const int delayMs = QRandomGenerator::global()->bounded(10 * attempt);
            co_await sleepFor(std::chrono::milliseconds(delayMs));
        }
        auto fresh = co_await refresh(target);
        if (fresh && target != kCatalogKey)
            fresh = co_await refresh(kCatalogKey);
        QD_CO_TRY(fresh);
        const auto change = next();
        if (!change || !*change)
            co_return change.map([](const Change &) {});
        const auto swapped = co_await swap(target, **change);
        if (swapped || !shouldRetrySwap(swapped.error()))
            co_return swapped;
    }
    co_return fail(code::conflict, "Too many concurrent changes; try again");
}

Task<> StoredState::editCatalog(std::function<Result<void>(Catalog &)> change)
{
    return edit(kCatalogKey, [this, change = std::move(change)] {
        Catalog next = catalog();
        return change(next).map(
            [&] { return next == catalog() ? Change() : Change(encodeRecord(next)); });
    });
}

} // namespace qd::update::server
