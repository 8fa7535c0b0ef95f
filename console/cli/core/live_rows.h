// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"

#include <QMap>

namespace qd::cli {

/// The rows of a live collection, by key.
template <class T>
class LiveRows {
public:
    LiveRows(std::unique_ptr<session::Subscription> live, QString T::*key)
        : m_live(std::move(live))
        , m_key(key)
    {
    }
    session::Subscription *live() { return m_live.get(); }
    bool arrived() const { return m_arrived; }
    QList<T> values() const { return m_rows.values(); }
    /// Keeps the rows current, and calls `changed` after each change.
    void follow(QObject *context, const std::function<void()> &changed)
    {
        using session::Subscription;
        QObject::connect(live(), &Subscription::reset, context, [this, changed](const auto &all) {
            reset(all);
            changed();
        });
        QObject::connect(
            live(), &Subscription::changed, context,
            [this, changed](const auto &some, const QStringList &removed) {
                change(some, removed);
                changed();
            });
    }

private:
    void reset(const QList<QCborMap> &rows)
    {
        m_arrived = true;
        m_rows.clear();
        change(rows, {});
    }
    void change(const QList<QCborMap> &rows, const QStringList &removed)
    {
        for (const QCborMap &row : rows) {
            if (const auto decoded = codec::fromCbor<T>(row))
                m_rows.insert((*decoded).*m_key, *decoded);
        }
        for (const QString &key : removed)
            m_rows.remove(key);
    }

    std::unique_ptr<session::Subscription> m_live;
    QString T::*m_key;
    QMap<QString, T> m_rows;
    bool m_arrived = false;
};

} // namespace qd::cli
