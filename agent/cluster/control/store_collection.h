// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/mirror.h"
#include "shared/net/rpc/collection.h"
#include "shared/protocol/model/store_entry.h"

namespace qd::control {

/// The keys below one directory as a live collection: a read, then a watch from there. When the
/// watch has fallen out of the store's window it is read anew. Values above 64 KiB are cut for the
/// view; store.get has them whole. Kubernetes Secrets are left out for every role.
class StoreCollection : public rpc::Collection<StoreEntry> {
    Q_OBJECT
public:
    StoreCollection(store::StoreClient &store, const QString &key);

private:
    void reset(const store::Node *root);
    void apply(const store::Event &event);
    void put(StoreEntry entry);
    void removeBelow(const QString &key);

    QString m_key;
    store::Mirror m_mirror;
};

} // namespace qd::control
