// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/silent_workers.h"

#include "agent/fleet/engine/documents.h"
#include "agent/store/client/operations.h"

namespace qd::fleet {
namespace {

const QString kSilentDirectory = QStringLiteral("/_qd/silent");
/// A mark outlives the presence, so that the worker never counts as alive in between. A change of
/// leader restarts the presence's TTL.
constexpr qint64 kMarkMarginSeconds = 120;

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
    const QString key = Keys().machineObject(machineId);
    const auto presence = co_await store::quorumGet(m_store, key);
    if (!isOkOrKeyNotFound(presence))
        co_return fail(presence.error());
    const bool isPaused = m_store.getLocal({.key = Keys().pause(machineId)}).has_value();
    co_return presence && !isPaused ? std::optional(presence->node) : std::nullopt;
}

Task<> SilentWorkers::mark(const QString &machineId, const store::Node &presence)
{
    return write(store::putRequest(
        kSilentDirectory + u'/' + machineId, QByteArray::number(presence.modifiedIndex),
        presence.ttl.value_or(0) + kMarkMarginSeconds));
}

Task<> SilentWorkers::unmark(const QString &machineId)
{
    return write(store::deleteRequest(kSilentDirectory + u'/' + machineId));
}

Task<> SilentWorkers::write(store::WriteRequest request)
{
    const auto written = co_await store::write(m_store, request);
    if (!isOkOrKeyNotFound(written))
        co_return fail(written.error());
    co_return {};
}

} // namespace qd::fleet
