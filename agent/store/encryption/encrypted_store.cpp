// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/encryption/encrypted_store.h"

#include "agent/store/client/operations.h"
#include "agent/store/v2/cause_text.h"
#include "agent/store/v2/statistics.h"
#include "agent/store/v2/tree.h"
#include "shared/base/invalid.h"
#include "shared/base/log.h"

namespace qd::encryption {
namespace {

using store::Event;
using store::WriteRequest;

constexpr int kMaxCompareAttempts = 20;
constexpr int kEtcdCompareFailed = 101;

/// A quick test that rules out nearly every other key, before its path is made canonical.
bool mayNameSecrets(const QString &key)
{
    return key.contains(QStringView(u"secrets"));
}

bool mayReachSecrets(const QString &key, bool recursive)
{
    if (mayNameSecrets(key))
        return true;
    return recursive && kKubernetesSecrets.startsWith(store::cleanPath(key));
}

bool writesSecret(const WriteRequest &request)
{
    if (!mayNameSecrets(request.key))
        return false;
    const QString path = store::cleanPath(request.key);
    return isSecretPath(request.kind == WriteRequest::Kind::Post ? QString(path + u'/') : path);
}

Result<void> openNode(const Keyring &keys, store::Node &node)
{
    if (isSealed(node.value) && isSecretPath(node.key)) {
        QD_TRY_ASSIGN(plaintext, keys.open(node.key, node.value));
        node.value = *plaintext;
    }
    for (store::Node &child : node.children)
        QD_TRY(openNode(keys, child));
    return {};
}

Result<Event> opened(const Keyring &keys, Result<Event> event)
{
    if (!event)
        return event;
    QD_TRY(openNode(keys, event->node));
    // Replacing or deleting an unreadable value is how it is repaired, so that must succeed.
    if (auto &previous = event->prevNode; previous && !openNode(keys, *previous))
        previous->value.clear();
    return event;
}

/// Forwards a walk with plaintext values, up to the first one that cannot be decrypted.
class OpeningVisitor final : public store::NodeVisitor {
public:
    OpeningVisitor(const Keyring &keys, store::NodeVisitor &next)
        : m_keys(keys)
        , m_next(next)
    {
    }
    void enter(const store::PassedNode &node) override
    {
        if (m_last && needsOpening(node))
            m_last = m_keys.open(QString::fromUtf8(node.key), node.value.toByteArray());
        if (m_last)
            m_next.enter(shown(node));
    }
    void leave(const store::PassedNode &node) override
    {
        if (m_last)
            m_next.leave(shown(node));
    }
    const Result<QByteArray> &last() const { return m_last; }

private:
    static bool needsOpening(const store::PassedNode &node)
    {
        return isSealed(node.value) && isSecretPath(QString::fromUtf8(node.key));
    }
    store::PassedNode shown(store::PassedNode node) const
    {
        if (needsOpening(node))
            node.value = *m_last;
        return node;
    }

    const Keyring &m_keys;
    store::NodeVisitor &m_next;
    Result<QByteArray> m_last;
};

/// A request must not complete inside the call that makes it, even if it fails at once.
Task<Event> withDeferredFailure(Task<Event> task)
{
    auto result = co_await task;
    if (!result)
        co_await yield();
    co_return result;
}

} // namespace

EncryptedStore::EncryptedStore(Setup setup, store::StoreClient &raw, const Clock &clock)
    : m_setup(std::move(setup))
    , m_raw(raw)
    , m_clock(clock)
    , m_directory(m_setup.stateDirectory)
    , m_keys(std::make_shared<Keyring>(m_directory.load()))
{
}

void EncryptedStore::get(const store::GetRequest &request, store::EventHandler done)
{
    if (!mayReachSecrets(request.key, request.recursive))
        return m_raw.get(request, std::move(done));
    m_raw.get(request, [keys = m_keys, done = std::move(done)](Result<Event> event) {
        done(opened(*keys, std::move(event)));
    });
}

void EncryptedStore::write(const WriteRequest &request, store::EventHandler done)
{
    if (!writesSecret(request))
        return m_raw.write(request, std::move(done));
    withDeferredFailure(writeSecret(request)).spawn(&m_tasks, std::move(done));
}

std::unique_ptr<store::Watch>
EncryptedStore::watch(const store::WatchRequest &request, store::WatchHandler handler)
{
    if (!mayReachSecrets(request.key, request.recursive))
        return m_raw.watch(request, std::move(handler));
    auto opening = [keys = m_keys, handler = std::move(handler),
                    hasEnded = false](const Result<Event> &event) mutable {
        if (hasEnded)
            return;
        if (!event || !isSecretPath(event->node.key))
            return handler(event);
        const auto plain = opened(*keys, event);
        hasEnded = !plain;
        handler(plain);
    };
    return m_raw.watch(request, std::move(opening));
}

Result<Event> EncryptedStore::getLocal(const store::GetRequest &request) const
{
    if (!mayReachSecrets(request.key, request.recursive))
        return m_raw.getLocal(request);
    return opened(*m_keys, m_raw.getLocal(request));
}

Result<quint64>
EncryptedStore::walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const
{
    if (!mayReachSecrets(request.key, request.recursive))
        return m_raw.walkLocal(request, visitor);
    OpeningVisitor opening(*m_keys, visitor);
    auto index = m_raw.walkLocal(request, opening);
    QD_TRY(opening.last());
    return index;
}

Result<store::History> EncryptedStore::history(const QString &key, bool recursive) const
{
    auto history = m_raw.history(key, recursive);
    QD_TRY(history);
    for (Event &event : history->events) {
        QD_TRY_ASSIGN(plain, opened(*m_keys, event));
        event = *plain;
    }
    return history;
}

Result<void> EncryptedStore::useCa(const QByteArray &caKeyPem)
{
    const QByteArray root = rootKeyOf(caKeyPem);
    m_keys->add(root);
    if (!m_root.isEmpty() && root != m_root)
        QD_TRY(m_directory.save(*m_keys));
    m_root = root;
    return {};
}

Result<void> EncryptedStore::adoptRoots(const Record &record)
{
    QD_TRY_ASSIGN(roots, rootsIn(record, *m_keys));
    for (const QByteArray &root : *roots)
        m_keys->add(root);
    return roots->size() > 1 ? m_directory.save(*m_keys) : Result<void>();
}

Result<Record> EncryptedStore::nextRecord() const
{
    return recordWithNewKey(*m_keys, m_root, m_clock.wallUs() / 1'000'000);
}

Task<> EncryptedStore::recordNewCluster()
{
    if (!m_directory.isNewCluster())
        co_return {};
    const WriteRequest request = store::createRequest(kRecordKey, encodeRecord({}));
    const auto created = co_await store::write(m_raw, request);
    if (!created && created.error().code != code::keyExists)
        co_return fail(created.error());
    co_return m_directory.setNewCluster(false);
}

/// Empty if encryption is off, which only a linearizable read can establish.
Task<QByteArray> EncryptedStore::keyForWriting()
{
    const Record local = recordIn(m_raw.getLocal({.key = kRecordKey})).value_or(Record());
    if (!local.keyId.isEmpty())
        co_return local.keyId;
    QD_CO_TRY(co_await recordNewCluster());
    for (;;) {
        const auto read = co_await store::quorumGet(m_raw, kRecordKey);
        if (isKeyNotFound(read))
            co_return QByteArray();
        QD_CO_TRY_ASSIGN(record, recordIn(read));
        if (!record->keyId.isEmpty())
            co_return record->keyId;
        QD_CO_TRY(co_await createFirstKey(read->node.modifiedIndex));
    }
}

Task<> EncryptedStore::createFirstKey(quint64 recordIndex)
{
    QD_CO_TRY_ASSIGN(record, nextRecord());
    WriteRequest request = store::putRequest(kRecordKey, encodeRecord(*record));
    request.prevIndex = recordIndex;
    const auto written = co_await store::write(m_raw, request);
    if (!written && !isLostRace(written.error()))
        co_return fail(written.error());
    co_return {};
}

Task<Event> EncryptedStore::writeSecret(WriteRequest request)
{
    const bool isCreation = store::operationOf(request) == store::Operation::Create;
    const QByteArray expected = std::exchange(request.prevValue, std::nullopt).value_or("");
    if (!request.value.isEmpty()) {
        QD_CO_TRY_ASSIGN(keyId, co_await keyForWriting());
        if (!keyId->isEmpty()) {
            const Binding binding =
                request.kind == WriteRequest::Kind::Post ? Binding::Directory : Binding::Key;
            QD_CO_TRY_ASSIGN(
                sealed,
                m_keys->seal(*keyId, store::cleanPath(request.key), request.value, binding));
            request.value = *sealed;
        } else if (isSealed(request.value)) {
            co_return invalid("A secret cannot start with the header of an encrypted value");
        }
    }
    auto writing = expected.isEmpty() || isCreation ? store::write(m_raw, request)
                                                    : compareAndWrite(request, expected);
    auto event = co_await writing;
    co_return opened(*m_keys, std::move(event));
}

/// Compares the plaintext here, and makes the write conditional on the index that it had.
Task<Event> EncryptedStore::compareAndWrite(WriteRequest request, QByteArray expected)
{
    const bool hasOwnIndex = request.prevIndex != 0;
    for (int attempt = 1;; ++attempt) {
        auto stored = co_await store::quorumGet(m_raw, request.key);
        QD_CO_TRY_ASSIGN(read, opened(*m_keys, std::move(stored)));
        const store::Node &node = read->node;
        const bool isOtherIndex = hasOwnIndex && request.prevIndex != node.modifiedIndex;
        QStringList causes;
        if (node.value != expected)
            causes << QStringLiteral("[%1 != %2]")
                          .arg(store::causeText(expected), store::causeText(node.value));
        if (isOtherIndex)
            causes << QStringLiteral("[%1 != %2]").arg(request.prevIndex).arg(node.modifiedIndex);
        if (!node.dir && !causes.isEmpty())
            co_return fail(
                store::etcdError(kEtcdCompareFailed, causes.join(u' '), read->etcdIndex));
        request.prevIndex = node.modifiedIndex;
        auto written = co_await store::write(m_raw, request);
        if (written || written.error().code != code::compareFailed || hasOwnIndex ||
            attempt == kMaxCompareAttempts)
            co_return written;
    }
}

} // namespace qd::encryption
