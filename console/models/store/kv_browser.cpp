// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/store/kv_browser.h"

#include "console/client/session/calls.h"
#include "console/models/common/node_rows.h"
#include "console/models/common/value_text.h"
#include "shared/async/while_alive.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/methods/kv.h"

namespace qd::models {
namespace {

/// A row holds only the beginning of its value, which may end inside a character.
QByteArray kvTextPart(const KvEntry &entry)
{
    QByteArray bytes = entry.value;
    for (int cut = 0; cut < 3 && entry.value.size() < entry.size && !isText(bytes); ++cut)
        bytes.chop(1);
    return bytes;
}

QString kvPreview(const KvEntry &row)
{
    const QByteArray bytes = kvTextPart(row);
    return isText(bytes) ? previewOf(bytes) : KvBrowser::tr("(binary)");
}

class KvTable final : public LiveTableModel<KvEntry> {
public:
    explicit KvTable(QObject *parent)
        : LiveTableModel(
              &KvEntry::name, QLatin1String("name"),
              {{[](const KvEntry &row) { return row.name; },
                [](const KvEntry &a, const KvEntry &b) { return a.key.compare(b.key); }},
               {kvPreview},
               {[](const KvEntry &row) { return formatSize(row.size); },
                compareBy<&KvEntry::size, KvEntry>, false},
               {[](const KvEntry &row) { return QString::number(row.modRevision); },
                compareBy<&KvEntry::modRevision, KvEntry>, false},
               {[](const KvEntry &row) { return QString::number(row.version); },
                compareBy<&KvEntry::version, KvEntry>, false},
               {[](const KvEntry &row) { return row.lease; }}},
              parent)
    {
    }

protected:
    Tone::Value toneOfRow(const KvEntry &) const override { return Tone::Neutral; }
};

} // namespace

KvBrowser::KvBrowser(QObject *parent)
    : FeatureModel(parent)
    , m_table(new KvTable(this))
{
    connect(this, &KvBrowser::scopeChanged, this, &KvBrowser::subscribe);
    connect(this, &KvBrowser::prefixChanged, this, [this] {
        m_pageStarts.clear();
        Q_EMIT scopeChanged();
    });
    connect(this, &KvBrowser::revisionChanged, this, &KvBrowser::loadDetail);
    connect(m_table, &LiveTable::applied, this, &KvBrowser::loadStatus);
    connect(m_table, &LiveTable::applied, this, &KvBrowser::followCurrentKey);
    connect(m_table, &LiveTable::currentChanged, this, &KvBrowser::followCurrentKey);
}

int KvBrowser::pageRows()
{
    return api::kKvPageRows;
}

void KvBrowser::nextPage()
{
    QByteArray last;
    m_table->forEach([&last](const KvEntry &row) { last = std::max(last, row.key); });
    if (last.isEmpty())
        return;
    m_pageStarts.append(last);
    Q_EMIT scopeChanged();
}

void KvBrowser::previousPage()
{
    if (m_pageStarts.isEmpty())
        return;
    m_pageStarts.removeLast();
    Q_EMIT scopeChanged();
}

void KvBrowser::setClient(session::Client *client)
{
    m_client = client;
    m_status.clear();
    Q_EMIT statusChanged();
    Q_EMIT prefixChanged();
}

void KvBrowser::subscribe()
{
    const api::KvScope scope{m_prefix.toUtf8(), m_pageStarts.value(m_pageStarts.size() - 1)};
    m_table->attach(
        m_client && m_active ? session::subscribe(*m_client, api::kKv, scope) : nullptr);
    followCurrentKey();
}

void KvBrowser::loadStatus()
{
    if (!m_client || !m_active)
        return;
    session::call(*m_client, api::kKvStatus)
        .then(whileAlive(this, [this, client = m_client](const Result<api::KvStatus> &status) {
            if (client != m_client)
                return;
            m_status = status ? api::toMap(*status).toVariantMap() : QVariantMap();
            Q_EMIT statusChanged();
        }));
}

void KvBrowser::followCurrentKey()
{
    const KvEntry *const row = m_table->find(m_table->currentKey());
    const KvEntry before = std::exchange(m_current, row ? *row : KvEntry());
    if (before.key != m_current.key) {
        m_detail.clear();
        m_revision = 0;
        Q_EMIT detailChanged();
        Q_EMIT revisionChanged();
    } else if (before != m_current && m_revision == 0) {
        loadDetail();
    }
}

void KvBrowser::loadDetail()
{
    const int request = ++m_detailRequest;
    if (!m_client || m_current.key.isEmpty())
        return;
    session::call(*m_client, api::kKvList, {m_current.key, false, {}, m_revision})
        .then(whileAlive(this, [this, request](const Result<api::KvPage> &found) {
            if (request != m_detailRequest)
                return;
            if (found && !found->items.isEmpty())
                return showDetail(found->items.first());
            m_detail = {{"error", found ? tr("Key not found") : found.error().text()}};
            Q_EMIT detailChanged();
        }));
}

void KvBrowser::showDetail(const KvEntry &entry)
{
    constexpr qsizetype kDumpedBytes = 16L * 1024;
    const QByteArray bytes = kvTextPart(entry);
    const bool isReadable = isText(bytes);
    const QString json = prettyJson(bytes);
    m_detail = {
        {"createRevision", entry.createRevision},
        {"modRevision", entry.modRevision},
        {"version", entry.version},
        {"size", formatSize(entry.size)},
        {"lease", entry.lease},
        {"isText", isReadable},
        {"isCut", entry.size > (isReadable ? entry.value.size() : kDumpedBytes)},
        {"text", !isReadable      ? hexDump(entry.value)
                 : json.isEmpty() ? QString::fromUtf8(bytes)
                                  : json}};
    Q_EMIT detailChanged();
    if (entry.lease.isEmpty() || !m_client)
        return;
    session::call(*m_client, api::kKvLeases, {entry.lease})
        .then(whileAlive(this, [this, request = m_detailRequest](const Result<api::KvLeases> &all) {
            if (request != m_detailRequest || !all || all->items.isEmpty())
                return;
            m_detail.insert("ttl", all->items.first().grantedTtl);
            Q_EMIT detailChanged();
        }));
}

} // namespace qd::models
