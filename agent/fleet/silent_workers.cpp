// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/silent_workers.h"

#include "agent/fleet/engine/documents.h"

namespace qd::fleet {
namespace {

const QString kSilentDirectory = QStringLiteral("/_qd/silent");
/// A mark outlives the presence, so that the worker never counts as alive in between.
constexpr qint64 kMarkMarginSeconds = 10;

} // namespace

SilentWorkers::SilentWorkers(store::StoreClient &store, Changed changed)
    : m_store(store)
    , m_changed(std::move(changed))
    , m_mirror(
          store, {.key = kSilentDirectory},
          {[this](const store::Node *root) {
               for (const QString &machineId : m_marks.keys())
                   note({.key = kSilentDirectory + u'/' + machineId}, true);
               for (const store::Node &node : root ? root->children : std::vector<store::Node>())
                   note(node, false);
           },
           [this](const store::Event &event) { note(event.node, store::isRemoval(event)); },
           {}})
{
    m_mirror.start();
}

void SilentWorkers::note(const store::Node &node, bool isRemoval)
{
    const QString machineId = node.key.section(u'/', -1);
    if (isRemoval)
        m_marks.remove(machineId);
    else
        m_marks.insert(machineId, node.value.toULongLong());
    if (m_changed)
        m_changed(machineId);
}

bool SilentWorkers::contains(const QString &machineId) const
{
    const auto mark = m_marks.constFind(machineId);
    if (mark == m_marks.cend())
        return false;
    const auto presence = m_store.getLocal({.key = Keys().machineObject(machineId)});
    return !presence || presence->node.modifiedIndex == *mark;
}

QStringList SilentWorkers::machineIds() const
{
    QStringList ids = m_marks.keys();
    ids.removeIf([this](const QString &id) { return !contains(id); });
    return ids;
}

Task<std::optional<store::Node>> SilentWorkers::readPresence(QString machineId)
{
    const store::GetRequest request{.key = Keys().machineObject(machineId), .quorum = true};
    auto read = fromCallback<store::Event>([&](const auto &done) { m_store.get(request, done); });
    const auto presence = co_await read;
    if (!presence && presence.error().code != store::etcdErrorCode(100))
        co_return fail(presence.error());
    const bool isPaused = m_store.getLocal({.key = Keys().pause(machineId)}).has_value();
    co_return presence && !isPaused ? std::optional(presence->node) : std::nullopt;
}

Task<> SilentWorkers::mark(const QString &machineId, const store::Node &presence)
{
    return write(
        {.key = kSilentDirectory + u'/' + machineId,
         .value = QByteArray::number(presence.modifiedIndex),
         .ttl = presence.ttl.value_or(0) + kMarkMarginSeconds,
         .ttlGiven = true});
}

Task<> SilentWorkers::unmark(const QString &machineId)
{
    return write(
        {.kind = store::WriteRequest::Kind::Delete, .key = kSilentDirectory + u'/' + machineId});
}

Task<> SilentWorkers::write(store::WriteRequest request)
{
    auto sent = fromCallback<store::Event>([&](const auto &done) { m_store.write(request, done); });
    const auto written = co_await sent;
    if (!written && written.error().code != store::etcdErrorCode(100))
        co_return fail(written.error());
    co_return {};
}

} // namespace qd::fleet
