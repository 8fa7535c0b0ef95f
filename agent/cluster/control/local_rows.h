// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/net/rpc/methods.h"
#include "shared/protocol/api/method.h"

#include <QElapsedTimer>
#include <algorithm>

namespace qd::control {

/// The decoded rows of one of this agent's own collections. It counts as a subscriber from the
/// first refresh() on, and decodes only the rows that have changed.
template <class Row>
class LocalRows {
public:
    using Filter = bool (*)(const Row &);

    /// `keep`, if set, selects the rows.
    template <class Parameters>
    LocalRows(
        const rpc::Methods &methods, const api::Collection<Row, Parameters> &collection,
        Filter keep = nullptr)
        : m_methods(methods)
        , m_name(QLatin1String(collection.name))
        , m_keep(keep)
    {
    }

    /// Returns to the event loop between batches. Calls must not overlap.
    Task<> refresh()
    {
        if (!m_source) {
            auto asking = fromCallback<rpc::CollectionPtr>(
                [this](const auto &done) { m_methods.askCollection(m_name, {}, done); });
            const auto source = co_await asking;
            if (!source)
                co_return fail(source.error().during("Cannot read " + m_name));
            m_source = *source;
        }
        m_source->flush();
        const auto changed = m_revision ? m_source->changedSince(*m_revision) : std::nullopt;
        m_revision = m_source->revision();
        const QStringList keys = changed ? changed->values() : m_rows.keys() + m_source->keys();
        for (qsizetype i = 0, batchEnd = kMinBatch; i < keys.size(); ++i) {
            if (i == batchEnd) {
                QElapsedTimer turn;
                turn.start();
                co_await yield();
                batchEnd +=
                    std::clamp<qsizetype>(turn.elapsed() * kRowsPerMs, kMinBatch, kMaxBatch);
            }
            if (const auto decoded = decode(keys.at(i)); !decoded) {
                m_revision.reset();
                co_return decoded;
            }
        }
        co_return {};
    }

    const QMap<QString, Row> &rows() const { return m_rows; }
    /// Null until refresh() has found it.
    const rpc::CollectionPtr &source() const { return m_source; }

private:
    /// Batches are small, because a client's subscription advances by one page per turn of the
    /// event loop. They grow with the time of a turn, so that the reader keeps up on a busy agent.
    static constexpr qsizetype kMinBatch = 100;
    static constexpr qsizetype kMaxBatch = 1000;
    static constexpr qsizetype kRowsPerMs = 10;

    Result<void> decode(const QString &key)
    {
        m_rows.remove(key);
        if (!m_source->contains(key))
            return {};
        const auto row =
            codec::fromCbor<Row>(QCborValue::fromCbor(m_source->rows().value(key)).toMap());
        if (!row)
            return fail(row.error().during("Cannot read " + m_name));
        if (!m_keep || m_keep(*row))
            m_rows.insert(key, *row);
        return {};
    }

    const rpc::Methods &m_methods;
    QString m_name;
    Filter m_keep;
    rpc::CollectionPtr m_source;
    std::optional<qint64> m_revision;
    QMap<QString, Row> m_rows;
};

} // namespace qd::control
