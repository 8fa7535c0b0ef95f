// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

#include <QObject>

namespace qd::store {

/// Follows a subtree of the store: lists it, then watches from the index of the listing, and lists
/// again when the watch ends. The caller keeps the data, in whatever form it needs.
///
/// Uses only StoreClient::get() and watch(). No callback runs after the mirror is destroyed, and a
/// callback must not destroy it.
class Mirror {
public:
    struct Options {
        QString key;
        int relistDelayMs = 0;  ///< after the watch has ended
        int retryDelayMs = 200; ///< after a listing has failed
        /// Treat every failed listing like a missing key, instead of retrying it.
        bool emptyOnError = false;
    };
    struct Callbacks {
        /// A full listing, which replaces all earlier state. Null if the key does not exist.
        std::function<void(const Node *root)> reset;
        /// One change after the listing. Changes arrive in order, exactly once.
        std::function<void(const Event &event)> changed;
        /// Optional. The watch has ended, so the state may be stale until the next reset.
        std::function<void(const Error &error)> interrupted;
    };

    /// The store must outlive the mirror.
    Mirror(StoreClient &store, Options options, Callbacks callbacks);

    /// Requests the first listing. Call either this or startFrom(), once.
    void start();
    /// Starts from a response to listRequest() that the caller already has. If the response is
    /// usable, `reset` runs before this returns.
    void startFrom(const Result<Event> &listing);
    GetRequest listRequest() const;

    /// True from the first listing on, also while a later one is in flight.
    bool isReady() const { return m_ready; }
    /// The store index up to which every change in the subtree has been reported.
    quint64 index() const { return m_index; }

private:
    void listAfter(int delayMs);
    void watch();
    void handleEvent(const Result<Event> &event);

    StoreClient &m_store;
    Options m_options;
    Callbacks m_callbacks;
    bool m_ready = false;
    quint64 m_index = 0;
    std::unique_ptr<Watch> m_watch;
    QObject m_context; ///< guards pending responses and timers
};

/// Whether the event removes its key and, for a directory, everything below it.
bool isRemoval(const Event &event);

} // namespace qd::store
