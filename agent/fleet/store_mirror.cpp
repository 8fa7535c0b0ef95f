// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/store_mirror.h"

#include "agent/store/client/key_mirror.h"
#include "shared/base/log.h"

namespace qd::fleet {

StoreMirror::StoreMirror(store::StoreClient &store, const Keys &keys, QObject *parent)
    : QObject(parent)
    , m_store(store)
    , m_state(keys)
    , m_mirror(
          store, {.key = keys.prefix()},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { onEvent(event); },
           .interrupted =
               [](const Error &error) {
                   qCInfo(lcFleet).noquote() << "fleet's watch ended:" << error.message;
               }})
    , m_announce([this] {
        Q_EMIT changed(std::exchange(m_decisive, false));
        settle();
    })
{
}

StoreMirror::~StoreMirror() = default;

void StoreMirror::start()
{
    // Callers read the state as soon as this returns, so the first listing is synchronous.
    m_mirror.startFrom(m_store.getLocal(m_mirror.listRequest()));
}

void StoreMirror::reset(const store::Node *root)
{
    m_state.clear();
    if (root) {
        store::forEachNode(*root, [this](const store::Node &node) {
            if (!node.dir)
                m_state.apply(node.key, node.value);
        });
    }
    announce(true);
}

void StoreMirror::onEvent(const store::Event &event)
{
    if (store::isRemoval(event))
        announce(m_state.apply(event.node.key, std::nullopt));
    else if (!event.node.dir)
        announce(m_state.apply(event.node.key, event.node.value));
}

void StoreMirror::announce(bool decisive)
{
    m_decisive = m_decisive || decisive;
    m_announce.schedule();
}

void StoreMirror::whenSeen(
    quint64 index, QObject *context, std::function<void()> then, int patienceMs)
{
    m_waiters.push_back({index, context, std::move(then), true});
    m_announce.schedule();
    if (patienceMs <= 0)
        return;
    m_waiters.back().patient = false;
    QTimer::singleShot(patienceMs, this, [this, index] {
        for (Waiter &waiter : m_waiters) {
            if (waiter.index <= index && !waiter.patient)
                waiter.index = 0;
        }
        settle();
    });
}

void StoreMirror::settle()
{
    std::vector<Waiter> ready;
    std::erase_if(m_waiters, [&](Waiter &waiter) {
        if (waiter.index > index())
            return false;
        ready.push_back(std::move(waiter));
        return true;
    });
    for (const Waiter &waiter : ready) {
        if (waiter.context)
            waiter.then();
    }
}

store::WriteRequest refreshRequest(const QString &key, const QByteArray &value, int ttl)
{
    store::WriteRequest out = putRequest(key, {}, ttl);
    out.refresh = true;
    out.prevValue = value;
    return out;
}

store::WriteRequest deleteEmptyRequest(const QString &folder)
{
    store::WriteRequest out = deleteRequest(folder);
    out.dir = true;
    return out;
}

} // namespace qd::fleet
