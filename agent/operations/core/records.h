// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::operations {

/// As store::write(), but the deletion of a missing key succeeds.
Task<> commit(store::StoreClient &store, store::WriteRequest request);

/// The part of Records that does not depend on their type.
class RecordMirror : public QObject {
    Q_OBJECT
public:
    /// The first listing has arrived. It comes from the local replica, and may be behind.
    bool isReady() const { return m_mirror.isReady(); }
    /// It has a watch. Otherwise a listing follows.
    bool isFollowing() const { return m_isFollowing; }
    /// Ends when this node's mirrors have every acknowledged write. Fails without a quorum.
    Task<> sync() const;
    /// Decodes every value again.
    void reload() { m_mirror.startFrom(m_store.getLocal(m_mirror.listRequest())); }

    QString keyOf(const QString &name) const;
    /// The store index of the record's last write; 0 if it does not exist.
    quint64 indexOf(const QString &name = {}) const { return m_indexes.value(name); }
    /// The records that cannot be decoded, by name.
    const QMap<QString, Error> &errors() const { return m_errors; }
    /// Deletes a record, or a directory of them below the path, if it exists.
    Task<> remove(const QString &name = {}) const;

Q_SIGNALS:
    /// After each listing, and each write to these records.
    void changed();
    /// Just before changed().
    void namesChanged(const QSet<QString> &names);

protected:
    RecordMirror(store::StoreClient &store, const QString &path);
    store::StoreClient &m_store;

private:
    /// False if the value is known to be the same as before.
    virtual Result<bool> load(const QString &name, const store::Node &node) = 0;
    virtual void unload(const QString &name) = 0;
    void apply(const QString &removed, const store::Node *written);
    bool update(const QString &name, const store::Node &node);
    QSet<QString> removeBelow(const QString &name);

    QString m_root;
    QString m_suffix; ///< the part of the path after "/*/"
    QMap<QString, quint64> m_indexes;
    QMap<QString, Error> m_errors;
    bool m_isFollowing = false;
    store::Mirror m_mirror;
};

/// The decoded values of the keys at or below a path, kept current. One directory of the path may
/// be "*". A record's name is its key after the path, or from the "*" on; that of the path itself
/// is empty. Records<QByteArray> has the bytes, and does not report a renewal of their TTL.
template <class T>
class Records final : public RecordMirror {
public:
    using Decoder = std::function<Result<T>(const store::Node &)>;

    Records(store::StoreClient &store, const QString &path, const api::RecordFormat &format)
        : Records(store, path, [format](const store::Node &node) {
            return format.decode<T>(node.value);
        })
    {
        m_format = format;
    }
    /// For other encodings. put() and edit() are then not available.
    Records(store::StoreClient &store, const QString &path, Decoder decode = &store::Node::value)
        : RecordMirror(store, path)
        , m_decode(std::move(decode))
    {
    }

    /// Without those in errors().
    const QMap<QString, T> &all() const { return m_values; }
    /// A missing record has the default values.
    Result<T> get(const QString &name = {}) const
    {
        return errors().contains(name) ? Result<T>(fail(errors().value(name)))
                                       : m_values.value(name);
    }

    /// With `index`, from indexOf(), it fails if the record has been written since.
    Task<>
    put(const QString &name, const T &record, std::optional<quint64> index = {},
        qint64 ttl = 0) const
    {
        Q_ASSERT(m_format.owner);
        const auto request = store::putRequest(keyOf(name), m_format.encode(record), ttl);
        return commit(m_store, index ? store::ifUnchanged(request, *index) : request);
    }
    /// An atomic read-modify-write. `change` may run several times, and its error cancels the
    /// write.
    Task<> edit(const std::function<Result<void>(T &)> &change, const QString &name = {}) const
    {
        Q_ASSERT(m_format.owner);
        return store::editKey(
            m_store, keyOf(name), [change, format = m_format](const Result<QByteArray> &stored) {
                Result<T> record = stored ? format.decode<T>(*stored) : T();
                return record.and_then(change).map([&] { return format.encode(*record); });
            });
    }

private:
    Result<bool> load(const QString &name, const store::Node &node) override
    {
        QD_TRY_ASSIGN(record, m_decode(node));
        if constexpr (std::is_same_v<T, QByteArray>) {
            if (node.ttl && m_values.contains(name) && m_values.value(name) == *record)
                return false;
        }
        m_values.insert(name, *record);
        return true;
    }
    void unload(const QString &name) override { m_values.remove(name); }

    Decoder m_decode;
    api::RecordFormat m_format = {};
    QMap<QString, T> m_values;
};

} // namespace qd::operations
