// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/catalog.h"

namespace qd::images {
namespace {

const QString kCatalogKey = QStringLiteral("/_qd/images/catalog");

constexpr int kEtcdKeyNotFound = 100;
constexpr int kEtcdCompareFailed = 101;
constexpr int kEtcdKeyExists = 105;

} // namespace

Task<KeyValue> readKey(store::StoreClient *store, QString key, bool quorum)
{
    store::GetRequest request;
    request.key = std::move(key);
    request.quorum = quorum;
    auto read = fromCallback<store::Event>([&](auto done) { store->get(request, done); });
    const auto event = co_await read;
    if (event)
        co_return KeyValue{event->node.value, event->node.modifiedIndex, event->etcdIndex};
    if (event.error().code != store::etcdErrorCode(kEtcdKeyNotFound))
        co_return fail(event.error());
    co_return KeyValue{{}, 0, event.error().detail.value("index").toULongLong()};
}

Task<> editKey(store::StoreClient *store, QString key, ValueEdit edit)
{
    constexpr int maxAttempts = 20;
    store::WriteRequest request;
    request.key = std::move(key);
    const ValueEdit compute = std::move(edit);
    for (int attempt = 0; attempt < maxAttempts; ++attempt) {
        const auto current = co_await readKey(store, request.key, true);
        if (!current)
            co_return fail(current.error());
        const auto value = compute(current->value);
        if (!value)
            co_return fail(value.error());
        if (*value == current->value)
            co_return {};
        request.value = *value;
        request.prevIndex = current->modifiedIndex;
        request.prevExist = current->modifiedIndex != 0;
        auto write = fromCallback<store::Event>([&](auto done) { store->write(request, done); });
        const auto written = co_await write;
        if (written)
            co_return {};
        const QString &cause = written.error().code;
        if (cause != store::etcdErrorCode(kEtcdCompareFailed) &&
            cause != store::etcdErrorCode(kEtcdKeyExists) && cause != code::unknownOutcome)
            co_return fail(written.error());
    }
    co_return fail(code::conflict, "too many concurrent changes; try again");
}

Catalog::Catalog(store::StoreClient &store)
    : m_store(store)
    , m_mirror(
          store, {.key = kCatalogKey},
          {.reset =
               [this](const store::Node *root) {
                   apply(root ? root->value : QByteArray(), m_mirror.index());
               },
           .changed =
               [this](const store::Event &event) {
                   apply(
                       store::isRemoval(event) ? QByteArray() : event.node.value, m_mirror.index());
               },
           .interrupted = {}})
{
}

void Catalog::apply(const QByteArray &value, quint64 index)
{
    if (index < m_index)
        return;
    m_index = index;
    const auto record = decodeCatalog(value);
    const bool isNew = !m_isLoaded || (record && record->images != m_record.images);
    if (!record && m_state)
        Q_EMIT unreadable(record.error());
    m_state = record.map([this](const CatalogRecord &decoded) { m_record = decoded; });
    m_isLoaded = true;
    if (isNew)
        Q_EMIT changed();
    m_firstListing.notify();
}

Task<> Catalog::loaded()
{
    if (!m_isLoaded)
        co_await m_firstListing.wait();
    co_return m_state;
}

Task<> Catalog::refresh()
{
    const auto current = co_await readKey(&m_store, kCatalogKey, true);
    if (!current)
        co_return fail(current.error().during("cannot read the catalog of imported images"));
    m_isConfirmed = true;
    apply(current->value, current->storeIndex);
    co_return m_state;
}

Task<> Catalog::confirm()
{
    if (m_isConfirmed)
        co_return m_state;
    co_return co_await refresh();
}

Task<> Catalog::edit(std::function<Result<void>(CatalogRecord &)> change)
{
    const auto compute = [change = std::move(change)](const QByteArray &value) {
        return decodeCatalog(value).and_then([&change](CatalogRecord record) {
            return change(record).map([&record] { return encodeRecord(record); });
        });
    };
    auto write = editKey(&m_store, kCatalogKey, compute);
    if (const auto written = co_await write; !written)
        co_return written;
    co_await refresh(); // if this fails, the mirror delivers the change
    co_return {};
}

} // namespace qd::images
