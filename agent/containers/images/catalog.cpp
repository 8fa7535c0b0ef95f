// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/catalog.h"

#include "agent/store/client/operations.h"

namespace qd::images {
namespace {

const QString kCatalogKey = QStringLiteral("/_qd/images/catalog");

} // namespace

Task<> editKey(store::StoreClient *store, const QString &key, ValueEdit edit)
{
    const auto compute = [edit = std::move(edit)](const Result<QByteArray> &stored) {
        return edit(stored.value_or(QByteArray()));
    };
    const Error exhausted{code::conflict, "too many concurrent changes; try again"};
    return store::editKey(
        *store, key, compute, {.retryUnknownOutcome = true, .exhausted = exhausted});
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
        ignore(co_await m_firstListing.wait());
    co_return m_state;
}

Task<> Catalog::refresh()
{
    const auto current = co_await store::quorumGet(m_store, kCatalogKey);
    if (!isOkOrKeyNotFound(current))
        co_return fail(current.error().during("cannot read the catalog of imported images"));
    m_isConfirmed = true;
    apply(current ? current->node.value : QByteArray(), store::storeIndex(current));
    co_return m_state;
}

Task<> Catalog::confirm()
{
    if (m_isConfirmed)
        co_return m_state;
    co_return co_await refresh();
}

Task<QSet<QString>> Catalog::deployedDigests() const
{
    if (!m_deployed)
        co_return QSet<QString>();
    co_return co_await m_deployed();
}

Task<> Catalog::dropUndeployed()
{
    if (m_record.replaced.isEmpty())
        co_return {};
    QD_CO_TRY_ASSIGN(deployed, co_await deployedDigests());
    auto dropping = edit([&deployed](CatalogRecord &catalog) {
        catalog.keepReplaced(*deployed);
        return Result<void>();
    });
    co_return co_await dropping;
}

Task<> Catalog::edit(std::function<Result<void>(CatalogRecord &)> change)
{
    const auto compute = [change = std::move(change)](const QByteArray &value) {
        return decodeCatalog(value).and_then([&change](CatalogRecord record) {
            return change(record).map([&record] { return encodeRecord(record); });
        });
    };
    auto write = editKey(&m_store, kCatalogKey, compute);
    QD_CO_TRY(co_await write);
    ignore(co_await refresh()); // if this fails, the mirror delivers the change
    co_return {};
}

} // namespace qd::images
