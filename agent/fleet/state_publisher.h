// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"

#include <QMap>
#include <QObject>
#include <QSet>

namespace qd::fleet {

/// Keeps a node's unit state keys in the store: writes a key when its value changes, and renews the
/// TTLs of all keys together.
class StatePublisher : public QObject {
    Q_OBJECT
public:
    StatePublisher(store::StoreClient &store, int ttlSeconds, const Clock &clock);

    void set(const QString &key, const QByteArray &value);
    /// As set(), but writes even if the value is the last one written: another node replaced it.
    void overwrite(const QString &key, const QByteArray &value);
    /// Stops writing and renewing the key.
    void release(const QString &key);
    /// Forgets the key. Returns the last value that was sent to the store, if any.
    QByteArray take(const QString &key);
    void releaseAll();
    /// Repeats the writes that have failed.
    void retry();
    bool isRenewalDue() const;
    void renew();

private:
    struct Entry {
        QByteArray value;
        QByteArray sent;
        qint64 renewedMs = 0;
        bool isClaimed = false;
        bool isStored = false; ///< the store has `sent`
    };
    void flush(const QString &key);
    void written(const QString &key, qint64 sentMs, const Result<store::Event> &event);
    void removeIfOutdated(const QString &key, Entry &entry);
    void renewBatch(QStringList keys);
    bool wasRenewedBy(const QString &key, const Entry &entry, qint64 ms) const;
    qint64 renewalMs() const;

    store::StoreClient &m_store;
    int m_ttlSeconds;
    const Clock &m_clock;
    QMap<QString, Entry> m_entries;
    QSet<QString> m_inFlight;
    QSet<QString> m_failed;
    int m_renewalsInFlight = 0;
};

} // namespace qd::fleet
