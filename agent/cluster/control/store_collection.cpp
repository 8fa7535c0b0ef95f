// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/store_collection.h"

#include "agent/cluster/control/store_methods.h"
#include "shared/protocol/model/secret_keys.h"

namespace qd::control {
namespace {

constexpr qsizetype kShownBytes = 64 * 1024;
constexpr int kAgainMs = 500;

/// Hidden keys (a segment that begins with _) are for those who ask for them by name.
bool isHidden(const QString &key, const QString &below)
{
    return key.mid(below.size()).contains(QLatin1String("/_")) ||
           (below == QLatin1String("/") && key.startsWith(QLatin1String("/_")));
}

} // namespace

StoreCollection::StoreCollection(store::StoreClient &store, const QString &key)
    : Collection(&StoreEntry::key)
    , m_key(canonicalKey(key))
    , m_mirror(
          store, {.key = m_key, .relistDelayMs = kAgainMs, .emptyOnError = true},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { apply(event); }})
{
    // The first subscriber's snapshot must already hold the rows.
    m_mirror.startFrom(store.getLocal(m_mirror.listRequest()));
}

void StoreCollection::reset(const store::Node *root)
{
    if (root) {
        QList<StoreEntry> all = descendants(*root);
        if (!root->dir)
            all.append(entryOf(*root));
        all.removeIf([](const StoreEntry &entry) { return isKubeSecret(entry.key); });
        for (StoreEntry &entry : all)
            entry.value.truncate(kShownBytes);
        assign(all);
    } else {
        clear();
    }
    flush();
}

void StoreCollection::apply(const store::Event &event)
{
    if (store::isRemoval(event))
        removeBelow(event.node.key);
    else
        put(entryOf(event.node));
}

void StoreCollection::put(StoreEntry entry)
{
    if (isHidden(entry.key, m_key) || isKubeSecret(entry.key))
        return;
    entry.value.truncate(kShownBytes);
    // A write makes the directories above it; they raise no event of their own.
    for (qsizetype slash = entry.key.lastIndexOf(QLatin1Char('/')); slash > m_key.size();
         slash = entry.key.lastIndexOf(QLatin1Char('/'), slash - 1)) {
        StoreEntry above;
        above.key = entry.key.left(slash);
        above.dir = true;
        above.createdIndex = above.modifiedIndex = entry.modifiedIndex;
        if (contains(above.key))
            break;
        set(above);
    }
    set(entry);
}

void StoreCollection::removeBelow(const QString &key)
{
    QStringList below;
    const QString prefix = key + QLatin1Char('/');
    for (auto it = rows().lowerBound(key); it != rows().end(); ++it) {
        if (it.key() == key || it.key().startsWith(prefix))
            below.append(it.key());
        else if (it.key() > prefix + QChar(0xffff))
            break;
    }
    for (const QString &each : below)
        remove(each);
}

} // namespace qd::control
