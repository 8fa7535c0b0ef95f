// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/registry.h"

#include "shared/base/log.h"

#include <algorithm>

namespace qd::access {
namespace {

const QString kRootKey = QStringLiteral("/_qd/access");
const QString kCaKey = QStringLiteral("/_qd/access/ca");
const QString kKeyPrefix = QStringLiteral("/_qd/access/keys/");
constexpr int kMaxWriteAttempts = 8;
constexpr std::chrono::milliseconds kMirrorPoll{5};
constexpr int kMaxMirrorPolls = 400;

bool isMissing(const Error &error)
{
    return error.code == store::etcdErrorCode(100);
}

bool isLostRace(const Error &error)
{
    return isMissing(error) || error.code == store::etcdErrorCode(101) ||
           error.code == store::etcdErrorCode(105);
}

/// A write that succeeds only if the key's modified index is `index`; 0: the key does not exist.
store::WriteRequest conditionalWrite(const QString &key, const QByteArray &value, quint64 index)
{
    store::WriteRequest request;
    request.key = key;
    request.value = value;
    request.prevIndex = index;
    if (index == 0)
        request.prevExist = false;
    return request;
}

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
          store, {.key = kRootKey},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { apply(event); },
           .interrupted = {}})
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

void Registry::reset(const store::Node *root)
{
    m_state.keys.clear();
    m_storedCa.reset();
    m_storedCaIndex = 0;
    if (root)
        load(*root);
    selectCa();
    Q_EMIT changed();
}

void Registry::load(const store::Node &node)
{
    for (const store::Node &child : node.children)
        load(child);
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

void Registry::apply(const store::Event &event)
{
    if (store::isRemoval(event)) {
        const QString removed = event.node.key + u'/';
        m_state.keys.removeIf([&](const QHash<QString, KeyRecord>::iterator &it) {
            return QString(kKeyPrefix + it.key() + u'/').startsWith(removed);
        });
        if (QString(kCaKey + u'/').startsWith(removed)) {
            m_storedCa.reset();
            m_storedCaIndex = 0;
            selectCa();
        }
    } else {
        load(event.node);
    }
    Q_EMIT changed();
}

Task<store::Event> Registry::read(QString key)
{
    store::GetRequest request;
    request.key = std::move(key);
    request.recursive = true;
    request.quorum = true;
    return fromCallback<store::Event>([this, request](auto done) { m_store.get(request, done); });
}

Task<store::Event> Registry::write(store::WriteRequest request)
{
    return fromCallback<store::Event>(
        [this, request = std::move(request)](auto done) { m_store.write(request, done); });
}

Task<> Registry::sync()
{
    const auto listing = co_await read(kRootKey);
    if (!listing && !isMissing(listing.error()))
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

Task<> Registry::update(QString key, Edit edit)
{
    const QString path = kKeyPrefix + key;
    for (int attempt = 1;; ++attempt) {
        const auto stored = co_await read(path);
        if (!stored && !isMissing(stored.error()))
            co_return fail(stored.error());
        const auto before = stored ? decodeKeyRecord(stored->node.value) : KeyRecord();
        if (!before)
            co_return fail(before.error().during(QStringLiteral("Cannot read %1").arg(path)));
        KeyRecord after = *before;
        if (auto edited = edit(after); !edited || after == *before)
            co_return edited;
        const auto request =
            conditionalWrite(path, encode(after), stored ? stored->node.modifiedIndex : 0);
        const auto written = co_await write(request);
        if (written)
            co_return {};
        if (!isLostRace(written.error()) || attempt == kMaxWriteAttempts)
            co_return fail(written.error());
    }
}

Task<> Registry::remove(QString key)
{
    store::WriteRequest request;
    request.kind = store::WriteRequest::Kind::Delete;
    request.key = kKeyPrefix + key;
    const auto removed = co_await write(request);
    if (!removed && !isMissing(removed.error()))
        co_return fail(removed.error());
    co_return {};
}

Task<> Registry::replaceCa(CaRecord record)
{
    const auto request = conditionalWrite(kCaKey, encode(record), m_storedCaIndex);
    const auto written = co_await write(request);
    if (written)
        co_return {};
    if (isLostRace(written.error()))
        co_return fail(
            code::conflict, QStringLiteral("Another CA rotation changed the CA at the same time"));
    co_return fail(written.error());
}

} // namespace qd::access
