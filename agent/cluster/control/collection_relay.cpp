// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/collection_relay.h"

#include <QCborArray>

namespace qd::control {
namespace {

constexpr int kAgainMs = 1'000;

QByteArray encoded(const QCborValue &row)
{
    return row.toCbor();
}

} // namespace

CollectionRelay::CollectionRelay(
    NodeLinks &links, QString nodeId, QString collection, QCborMap params, QString keyField,
    security::Role role)
    : m_links(links)
    , m_nodeId(std::move(nodeId))
    , m_collection(std::move(collection))
    , m_params(std::move(params))
    , m_keyField(std::move(keyField))
    , m_role(role)
{
    m_again.setInterval(kAgainMs);
}

CollectionRelay::~CollectionRelay()
{
    if (m_sub != 0)
        m_links.unsubscribe(m_nodeId, m_sub);
}

void CollectionRelay::start(Ready ready)
{
    m_ready = std::move(ready);
    subscribe();
}

void CollectionRelay::subscribe()
{
    const QCborMap params{
        {QStringLiteral("collection"), m_collection}, {QStringLiteral("params"), m_params}};
    const QPointer<CollectionRelay> self(this);
    const NodeLinks::Feed feed{
        [self](const QCborMap &frame) {
            if (self)
                self->take(frame);
        },
        [self] {
            if (!self)
                return;
            self->m_sub = 0;
            self->m_page.clear(); // its rest does not come any more
            self->m_again.start();
            self->m_isCurrent = false;
            Q_EMIT self->currentChanged();
        }};
    m_links.subscribe(
        m_nodeId, params, feed,
        [self, &links = m_links, node = m_nodeId](const Result<QCborMap> &answer) {
            if (self)
                self->answered(answer);
            else if (answer) // nobody wants it any more, but the node has begun
                links.unsubscribe(node, answer->value(QLatin1String("sub")).toInteger());
        },
        m_role);
}

void CollectionRelay::answered(const Result<QCborMap> &answer)
{
    m_page.clear();
    if (answer)
        m_sub = answer->value(QLatin1String("sub")).toInteger();
    const Ready ready = std::exchange(m_ready, {});
    if (!answer && !ready)
        m_again.start(); // it was there before, and will be again
    else if (!answer)
        ready(fail(answer.error()));
    else if (ready)
        m_ready = ready; // with the first snapshot
}

void CollectionRelay::take(const QCborMap &frame)
{
    const bool isPage = frame.contains(QLatin1String("page"));
    const QCborArray rows =
        frame.value(isPage ? QLatin1String("page") : QLatin1String("rows")).toArray();
    for (const QCborValue &row : rows) {
        const QString key = row.toMap().value(m_keyField).toString();
        if (isPage)
            m_page.insert(key, encoded(row));
        else
            setRow(key, encoded(row));
    }
    for (const QCborValue &key : frame.value(QLatin1String("removed")).toArray())
        removeRow(key.toString());
    if (isPage && frame.value(QLatin1String("last")).toBool(true))
        takeSnapshot();
}

void CollectionRelay::takeSnapshot()
{
    const QMap<QString, QByteArray> rows = std::exchange(m_page, {});
    for (auto it = rows.begin(); it != rows.end(); ++it)
        setRow(it.key(), it.value());
    const QStringList all = keys();
    for (const QString &key : all) {
        if (!rows.contains(key))
            removeRow(key);
    }
    flush();
    if (!std::exchange(m_isCurrent, true))
        Q_EMIT currentChanged();
    if (const Ready ready = std::exchange(m_ready, {}))
        ready({});
}

} // namespace qd::control
