// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/core/records.h"

namespace qd::operations {

Task<> commit(store::StoreClient &store, store::WriteRequest request)
{
    const auto written = co_await store::write(store, request);
    if (request.kind != store::WriteRequest::Kind::Delete || !isKeyNotFound(written))
        QD_CO_TRY(written);
    co_return {};
}

RecordMirror::RecordMirror(store::StoreClient &store, const QString &path)
    : m_store(store)
    , m_root(path.section("/*/", 0, 0))
    , m_suffix(path.section("/*/", 1))
    , m_mirror(
          store, {.key = m_root},
          {[this](const store::Node *listing) { apply(m_root, listing); },
           [this](const store::Event &event) {
               const bool isGone = store::isRemoval(event);
               apply(isGone ? event.node.key : QString(), isGone ? nullptr : &event.node);
           },
           [this](const Error &) { m_isFollowing = false; }})
{
    m_mirror.start();
}

Task<> RecordMirror::sync() const
{
    // The store delivers a watch's events before the response to a later read.
    const auto read = co_await store::quorumGet(m_store, QStringLiteral("/_qd/operations"));
    if (!isOkOrKeyNotFound(read))
        co_return fail(read.error());
    if (!m_isFollowing)
        co_return fail(code::noLeader, "This node has not been able to read " + m_root + " yet");
    co_return {};
}

QString RecordMirror::keyOf(const QString &name) const
{
    return name.isEmpty() ? m_root : m_root + u'/' + name;
}

Task<> RecordMirror::remove(const QString &name) const
{
    store::WriteRequest request = store::deleteRequest(keyOf(name));
    request.dir = request.recursive = !name.isEmpty();
    return commit(m_store, request);
}

void RecordMirror::apply(const QString &removed, const store::Node *written)
{
    QSet<QString> names =
        removed.isEmpty() ? QSet<QString>() : removeBelow(removed.mid(m_root.size() + 1));
    if (written) {
        store::forEachNode(*written, [&](const store::Node &node) {
            if (const QString name = node.key.mid(m_root.size() + 1);
                !node.dir && update(name, node))
                names.insert(name);
        });
    }
    if (std::exchange(m_isFollowing, true) && names.isEmpty())
        return;
    Q_EMIT namesChanged(names);
    Q_EMIT changed();
}

bool RecordMirror::update(const QString &name, const store::Node &node)
{
    if (!m_suffix.isEmpty() && !store::isAtOrBelow(name.section(u'/', 1), m_suffix))
        return false;
    m_indexes.insert(name, node.modifiedIndex);
    m_errors.remove(name);
    const Result<bool> isNew = load(name, node);
    if (!isNew) {
        unload(name);
        m_errors.insert(name, isNew.error());
    }
    return isNew.value_or(true);
}

QSet<QString> RecordMirror::removeBelow(const QString &name)
{
    QSet<QString> gone;
    for (auto it = m_indexes.lowerBound(name); it != m_indexes.end() && it.key().startsWith(name);
         ++it) {
        if (name.isEmpty() || store::isAtOrBelow(it.key(), name))
            gone.insert(it.key());
    }
    for (const QString &each : std::as_const(gone)) {
        m_indexes.remove(each);
        m_errors.remove(each);
        unload(each);
    }
    return gone;
}

} // namespace qd::operations
