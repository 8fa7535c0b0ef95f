// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"

namespace qd::models {

/// The decoded rows of a small live collection, by key.
template <class Row>
class CollectionMirror {
public:
    /// Subscribes, or unsubscribes if `client` is null. `changed` is called after each update.
    template <class Parameters>
    void follow(
        session::Client *client, const api::Collection<Row, Parameters> &collection,
        const std::function<void()> &changed, const Parameters &parameters = {})
    {
        *this = {};
        if (!client)
            return;
        m_source = session::subscribe(*client, collection, parameters);
        const auto apply = [this, changed, key = QLatin1String(collection.keyField)](
                               const QList<QCborMap> &updated, const QStringList &removed) {
            for (const QString &each : removed)
                rows.remove(each);
            for (const QCborMap &fields : updated) {
                if (const auto row = codec::fromCbor<Row>(fields))
                    rows.insert(fields.value(key).toString(), *row);
            }
            changed();
        };
        using session::Subscription;
        QObject::connect(m_source.get(), &Subscription::changed, apply);
        QObject::connect(m_source.get(), &Subscription::reset, [this, apply](const auto &all) {
            rows.clear();
            isSettled = true;
            error.clear();
            apply(all, {});
        });
        QObject::connect(m_source.get(), &Subscription::failed, [this, changed](const Error &why) {
            rows.clear();
            isSettled = true;
            error = why.text();
            changed();
        });
    }

    QMap<QString, Row> rows;
    bool isSettled = false; ///< the first snapshot has arrived, or the subscription has failed
    QString error;

private:
    std::unique_ptr<session::Subscription> m_source;
};

} // namespace qd::models
