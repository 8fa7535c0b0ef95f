// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/cluster_state.h"
#include "agent/store/client/mirror.h"
#include "agent/store/client/operations.h"
#include "shared/base/single_shot_timer.h"

#include <QObject>
#include <QPointer>
#include <vector>

namespace qd::fleet {

/// fleet's part of the store, read once and then kept up by a watch.
class StoreMirror : public QObject {
    Q_OBJECT
public:
    StoreMirror(store::StoreClient &store, const Keys &keys, QObject *parent = nullptr);
    ~StoreMirror() override;

    void start();
    /// Emits changed() for a renewal that caused no event. Listeners take it as a sign of life.
    void noteRenewal() { announce(false); }
    bool isReady() const { return m_mirror.isReady(); }
    const ClusterState &state() const { return m_state; }
    QSet<QString> takeChanged() { return m_state.takeChanged(); }
    QSet<QString> takeStopped() { return m_state.takeStopped(); }
    ClusterState::PlanChanges takePlanChanges() { return m_state.takePlanChanges(); }
    bool setPodRequests(const QString &machineId, const Resources &requests)
    {
        return m_state.setPodRequests(machineId, requests);
    }
    /// The store's index up to which `state` has everything.
    quint64 index() const { return m_mirror.index(); }
    /// Calls `then` once the mirror has seen the index, at the latest after `patienceMs` (0: no
    /// limit); not at all when `context` is gone by then.
    void whenSeen(
        quint64 index, QObject *context, std::function<void()> then, int patienceMs = kPatienceMs);
    static constexpr int kPatienceMs = 2'000;

Q_SIGNALS:
    /// Something has changed; `decisive`: not only heartbeats and states. Many changes make one.
    void changed(bool decisive);

private:
    void reset(const store::Node *root);
    void onEvent(const store::Event &event);
    void announce(bool decisive);
    void settle();

    struct Waiter {
        quint64 index;
        QPointer<QObject> context;
        std::function<void()> then;
        bool patient;
    };
    store::StoreClient &m_store;
    ClusterState m_state;
    store::Mirror m_mirror;
    std::vector<Waiter> m_waiters;
    SingleShotTimer m_announce;
    bool m_decisive = false;
};

using store::deleteRequest;
using store::putRequest;
/// More time for a key that has this value; it wakes no watcher.
store::WriteRequest refreshRequest(const QString &key, const QByteArray &value, int ttl);
/// A folder goes when nothing is in it; else it stays (etcd's error 108).
store::WriteRequest deleteEmptyRequest(const QString &folder);

} // namespace qd::fleet
