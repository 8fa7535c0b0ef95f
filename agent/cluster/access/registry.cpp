// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/registry.h"

#include "agent/cluster/access/grants.h"
#include "agent/store/client/operations.h"
#include "shared/base/log.h"

#include <algorithm>

namespace qd::access {
namespace {

const QString kRootKey = QStringLiteral("/_qd/access");
const QString kCaKey = QStringLiteral("/_qd/access/ca");
const QString kKeyPrefix = kKeyRecords + u'/';
constexpr int kMaxWriteAttempts = 8;
constexpr std::chrono::milliseconds kMirrorPoll{5};
constexpr int kMaxMirrorPolls = 400;

quint64 newestIndex(const store::Node &node)
{
    quint64 index = node.modifiedIndex;
    for (const store::Node &child : node.children)
        index = std::max(index, newestIndex(child));
    return index;
}

} // namespace

Registry::Registry(store::StoreClient &store, std::function<Roster()> roster)
    : m_store(store)
    , m_roster(std::move(roster))
    , m_mirror(
          store, kRootKey,
          {.put = [this](const store::Node &node) { load(node); },
           .remove = [this](const QString &key) { unload(key); },
           .changed = [this] { Q_EMIT changed(); }})
{
}

void Registry::setCredentials(const security::Credentials &credentials)
{
    m_state.ownKey = security::keyId(credentials.certificate);
    m_ownCa.current = credentials.authority;
    m_ownCa.history = credentials.history;
    if (m_ownCa.history.isEmpty())
        m_ownCa.history = {credentials.authority};
    selectCa();
}

void Registry::refreshRoster()
{
    Roster roster = m_roster();
    if (roster == m_state.roster)
        return;
    m_state.roster = std::move(roster);
    Q_EMIT changed();
}

/// While the log is replayed, the stored CA can be older than the one on disk.
void Registry::selectCa()
{
    const QString own = security::keyId(m_ownCa.current);
    const bool storedIsNewer =
        m_storedCa && std::ranges::any_of(m_storedCa->history, [&](const QSslCertificate &each) {
            return security::keyId(each) == own;
        });
    m_ca = storedIsNewer ? *m_storedCa : m_ownCa;
    m_state.currentCa = security::keyId(m_ca.current);
    m_state.nextCa = m_ca.next.isNull() ? QString() : security::keyId(m_ca.next);
    m_state.caReplaced = m_ca.history.size() > 1;
}

void Registry::load(const store::Node &node)
{
    if (node.key == kCaKey) {
        const auto record = decodeCaRecord(node.value);
        m_storedCaIndex = node.modifiedIndex;
        m_storedCa = record ? std::optional(*record) : std::nullopt;
        if (!record)
            qCWarning(lcSecurity).noquote() << "Ignoring" << node.key << record.error().text();
        selectCa();
    } else if (node.key.startsWith(kKeyPrefix)) {
        KeyRecord unreadable; // it might have been a revocation
        unreadable.kind = kConsoleKind;
        unreadable.name = QStringLiteral("(unreadable record)");
        unreadable.revoked = true;
        m_state.keys.insert(
            node.key.mid(kKeyPrefix.size()), decodeKeyRecord(node.value).value_or(unreadable));
    }
}

void Registry::unload(const QString &key)
{
    m_state.keys.removeIf([&](const QHash<QString, KeyRecord>::iterator &it) {
        return store::isAtOrBelow(kKeyPrefix + it.key(), key);
    });
    if (store::isAtOrBelow(kCaKey, key)) {
        m_storedCa.reset();
        m_storedCaIndex = 0;
        selectCa();
    }
}

Task<> Registry::sync()
{
    const auto listing = co_await store::quorumList(m_store, kRootKey);
    if (!isOkOrKeyNotFound(listing))
        co_return fail(listing.error());
    const quint64 index = listing ? newestIndex(listing->node) : 0;
    for (int polls = 0; !m_mirror.isReady() || m_mirror.index() < index; ++polls) {
        if (polls == kMaxMirrorPolls)
            co_return fail(code::deadline, QStringLiteral("The access records are out of date"));
        co_await sleepFor(kMirrorPoll);
    }
    refreshRoster();
    co_return {};
}

Task<> Registry::update(const QString &key, Edit edit)
{
    const QString path = kKeyPrefix + key;
    const auto editRecord =
        [path, edit = std::move(edit)](const Result<QByteArray> &stored) -> Result<QByteArray> {
        const auto before = stored ? decodeKeyRecord(*stored) : KeyRecord();
        if (!before)
            return fail(before.error().during(QStringLiteral("Cannot read %1").arg(path)));
        KeyRecord after = *before;
        QD_TRY(edit(after));
        return after == *before ? stored.value_or(QByteArray()) : encode(after);
    };
    return store::editKey(m_store, path, editRecord, {.maxAttempts = kMaxWriteAttempts});
}

Task<> Registry::remove(QString key)
{
    const auto request = store::deleteRequest(kKeyPrefix + key);
    const auto removed = co_await store::write(m_store, request);
    if (!isOkOrKeyNotFound(removed))
        co_return fail(removed.error());
    co_return {};
}

Task<> Registry::replaceCa(CaRecord record)
{
    const auto request =
        store::ifUnchanged(store::putRequest(kCaKey, encode(record)), m_storedCaIndex);
    const auto written = co_await store::write(m_store, request);
    if (written)
        co_return {};
    if (isLostRace(written.error()))
        co_return fail(
            code::conflict, QStringLiteral("Another CA rotation changed the CA at the same time"));
    co_return fail(written.error());
}

} // namespace qd::access
