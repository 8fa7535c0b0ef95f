// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/layout.h"

#include "agent/cluster/external_etcd/log_state.h"
#include "shared/base/string_utils.h"

#include <QRandomGenerator>

namespace qd::externalstore {
namespace {

constexpr qint64 kLogPageKeys = 500;
/// etcd's default limit is 128.
constexpr size_t kMaxTxnOperations = 64;

QByteArray paddedHex(quint64 number)
{
    return QByteArray::number(number, 16).rightJustified(16, '0');
}

/// The end of the range of keys that start with `directory`, which ends with a slash.
QByteArray endOf(const QByteArray &directory)
{
    return directory.chopped(1) + char('/' + 1);
}

kv::RequestOp putOp(const QByteArray &key, const QByteArray &value)
{
    return {.put = kv::PutRequest{key, value}};
}

kv::RequestOp getOp(const QByteArray &key)
{
    return {.range = kv::RangeRequest{key}};
}

kv::RequestOp deleteOp(const QByteArray &from, const QByteArray &end)
{
    return {.deleteRange = kv::DeleteRangeRequest{from, end}};
}

/// With revision 0: no such key exists.
kv::Compare modifiedAt(const QByteArray &key, qint64 revision, const QByteArray &end = {})
{
    return {
        .target = kv::Compare::Target::Mod, .key = key, .modRevision = revision, .rangeEnd = end};
}

/// The key that an operation of a transaction has read; empty if there is none.
kv::KeyValue readBy(const kv::TxnResponse &response, size_t operation)
{
    if (operation >= response.responses.size())
        return {};
    const auto &range = response.responses[operation].range;
    return range && !range->kvs.empty() ? range->kvs.front() : kv::KeyValue();
}

} // namespace

Layout::Layout(EtcdClient &client, quint64 clusterId)
    : m_client(client)
    , m_identity("quarterdeck " + QByteArray::number(kLayoutVersion) + ' ' + paddedHex(clusterId))
{
}

kv::Compare Layout::isOurs() const
{
    return {.target = kv::Compare::Target::Value, .key = key("cluster"), .value = m_identity};
}

Task<kv::TxnResponse> Layout::transact(const kv::TxnRequest &request)
{
    return m_client.call<kv::TxnResponse>(kv::path::kTxn, request);
}

Error Layout::notEmpty() const
{
    return {
        code::conflict,
        QStringLiteral("the prefix %1 in etcd is not empty; choose another --etcd-prefix, or "
                       "delete its keys if no cluster uses them")
            .arg(QString::fromUtf8(m_client.prefix())),
        {},
        nullptr};
}

Task<> Layout::requireEmpty()
{
    const kv::RangeRequest request{.key = key({}), .rangeEnd = endOf(key({})), .countOnly = true};
    QD_CO_TRY_ASSIGN(found, co_await m_client.call<kv::RangeResponse>(kv::path::kRange, request));
    co_return found->count == 0 ? Result<void>() : fail(notEmpty());
}

Task<> Layout::claim()
{
    const kv::TxnRequest request{
        {modifiedAt(key({}), 0, endOf(key({})))},
        {putOp(key("cluster"), m_identity)},
        {getOp(key("cluster"))}};
    QD_CO_TRY_ASSIGN(response, co_await transact(request));
    if (!response->succeeded && readBy(*response, 0).value != m_identity)
        co_return fail(notEmpty());
    co_return {};
}

Task<> Layout::erase()
{
    const kv::TxnRequest request{{isOurs()}, {deleteOp(key({}), endOf(key({})))}, {}};
    const auto response = co_await transact(request);
    co_return response.map([](const auto &) {});
}

Task<Overview> Layout::overview(QByteArray anchorKey)
{
    kv::TxnRequest request{{}, {getOp(key("cluster")), getOp(key("checkpoint"))}, {}};
    if (!anchorKey.isEmpty())
        request.success.push_back(getOp(anchorKey));
    QD_CO_TRY_ASSIGN(response, co_await transact(request));
    const QString prefix = QString::fromUtf8(m_client.prefix());
    const QByteArray owner = readBy(*response, 0).value;
    if (owner.isEmpty())
        co_return fail(
            code::notFound, QStringLiteral("etcd has no cluster under the prefix %1").arg(prefix));
    if (owner != m_identity)
        co_return fail(
            code::conflict,
            QStringLiteral("the prefix %1 in etcd belongs to another cluster or layout version: "
                           "found \"%2\", expected \"%3\"")
                .arg(prefix, QString::fromUtf8(owner.left(80)), QLatin1String(m_identity)));
    const kv::KeyValue pointer = readBy(*response, 1);
    Overview out{
        response->header.revision, {}, pointer.modRevision, readBy(*response, 2).modRevision};
    if (pointer.modRevision == 0)
        co_return out;
    const QByteArrayList fields = pointer.value.left(256).split(' ');
    const qint64 chunks = fields.value(2).toLongLong();
    if (fields.size() != 4 || chunks < 1 || chunks > kMaxChunks)
        co_return fail(code::corrupt, QStringLiteral("%1checkpoint is damaged").arg(prefix));
    out.checkpoint = Checkpoint{fields[0].toLongLong(), fields[1], chunks, fields[3]};
    co_return out;
}

Task<QByteArray> Layout::readCheckpoint(Overview overview)
{
    const Checkpoint checkpoint = overview.checkpoint.value_or(Checkpoint());
    QByteArray state;
    for (qint64 chunk = 0; chunk < checkpoint.chunks; ++chunk) {
        const kv::RangeRequest request{
            .key = key("state/" + checkpoint.name + '/' + paddedHex(quint64(chunk))),
            .revision = overview.revision};
        const auto found = co_await m_client.call<kv::RangeResponse>(kv::path::kRange, request);
        QD_CO_TRY(found);
        if (!found->kvs.empty())
            state += found->kvs.front().value;
    }
    if (sha256Hex(state).toLatin1() != checkpoint.sha256)
        co_return fail(
            code::corrupt, QStringLiteral("the checkpoint under %1 in etcd is missing or damaged")
                               .arg(QString::fromUtf8(m_client.prefix())));
    co_return state;
}

Task<> Layout::writeCheckpoint(qint64 revision, QByteArray state)
{
    QD_CO_TRY_ASSIGN(before, co_await overview());
    if (before->checkpoint && before->checkpoint->revision >= revision)
        co_return {};
    const qint64 chunks = (state.size() + kChunkBytes - 1) / kChunkBytes;
    if (chunks > kMaxChunks)
        co_return fail(code::limit, QStringLiteral("the store is too large for a checkpoint"));
    // Names sort by revision, so a checkpoint deletes only the chunks of older ones.
    const QByteArray name =
        paddedHex(quint64(revision)) + '-' + paddedHex(QRandomGenerator::system()->generate64());
    const QByteArray directory = key("state/" + name + '/');
    const QByteArray pointer = QByteArray::number(revision) + ' ' + name + ' ' +
                               QByteArray::number(chunks) + ' ' + sha256Hex(state).toLatin1();
    kv::TxnRequest request;
    request.compare = {isOurs(), modifiedAt(key("checkpoint"), before->checkpointKeyRevision)};
    for (qint64 chunk = 0; chunk < chunks; ++chunk) {
        request.success = {putOp(
            directory + paddedHex(quint64(chunk)), state.mid(chunk * kChunkBytes, kChunkBytes))};
        if (chunk + 1 == chunks) {
            request.success.push_back(putOp(key("checkpoint"), pointer));
            request.success.push_back(deleteOp(key("state/"), directory));
        }
        const auto response = co_await transact(request);
        if (!response || !response->succeeded) // another checkpoint may have overtaken this one
            co_return response.map([](const auto &) {});
    }
    co_return co_await trimLog(revision);
}

/// Deletes each writer's entries up to its last one in the checkpoint. An entry with a lower
/// sequence number that arrived later is never applied, so it may go too.
Task<> Layout::trimLog(qint64 revision)
{
    QD_CO_TRY_ASSIGN(entries, co_await readLog(0, 0, true));
    QMap<QByteArray, QByteArray> lastKeys;
    for (const kv::KeyValue &entry : *entries) {
        const QByteArray writer = entry.key.left(entry.key.lastIndexOf('/') + 1);
        if (entry.modRevision <= revision && writer != key("log/"))
            lastKeys[writer] = std::max(lastKeys.value(writer), entry.key);
    }
    while (!lastKeys.isEmpty()) {
        kv::TxnRequest request{{isOurs()}, {}, {}};
        while (!lastKeys.isEmpty() && request.success.size() < kMaxTxnOperations) {
            const QByteArray writer = lastKeys.firstKey();
            request.success.push_back(deleteOp(writer, lastKeys.take(writer) + '\0'));
        }
        const auto response = co_await transact(request);
        QD_CO_TRY(response);
    }
    co_return {};
}

Task<> Layout::append(quint64 writer, quint64 sequence, QByteArray entry)
{
    const QByteArray name = key("log/" + paddedHex(writer) + '/' + paddedHex(sequence));
    const kv::TxnRequest request{
        {isOurs(), modifiedAt(name, 0)}, {putOp(name, entry), putOp(key("head"), {})}, {}};
    const auto response = co_await transact(request);
    co_return response.map([](const auto &) {});
}

Task<qint64> Layout::lastRevision()
{
    const kv::TxnRequest request{{isOurs()}, {getOp(key("head"))}, {}};
    QD_CO_TRY_ASSIGN(response, co_await transact(request));
    if (!response->succeeded)
        co_return fail(code::notFound, QStringLiteral("etcd no longer has this cluster's keys"));
    co_return readBy(*response, 0).modRevision;
}

Task<std::vector<kv::KeyValue>> Layout::readLog(qint64 after, qint64 revision, bool keysOnly)
{
    kv::RangeRequest request{
        .key = key("log/"),
        .rangeEnd = endOf(key("log/")),
        .limit = kLogPageKeys,
        .revision = revision,
        .keysOnly = keysOnly,
        .minModRevision = after + 1};
    std::vector<kv::KeyValue> entries;
    for (bool more = true; more;) {
        const auto page = co_await m_client.call<kv::RangeResponse>(kv::path::kRange, request);
        QD_CO_TRY(page);
        entries.insert(entries.end(), page->kvs.begin(), page->kvs.end());
        more = page->more && !page->kvs.empty();
        if (more)
            request.key = page->kvs.back().key + '\0';
    }
    std::ranges::sort(entries, {}, &kv::KeyValue::modRevision);
    co_return entries;
}

kv::WatchCreateRequest Layout::logWatch(qint64 after) const
{
    return {
        .key = key("log/"),
        .rangeEnd = endOf(key("log/")),
        .startRevision = after + 1,
        .filters = {kv::WatchCreateRequest::Filter::NoDelete}};
}

} // namespace qd::externalstore
