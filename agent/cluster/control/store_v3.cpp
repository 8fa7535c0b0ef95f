// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/store_v3.h"

#include "agent/store/v3/history.h"
#include "shared/base/json_text.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/kv.h"
#include "shared/protocol/model/secret_keys.h"

namespace qd::control {
namespace {

constexpr qsizetype kKvPageBytes = 512L * 1024;
constexpr size_t kKvListedValueBytes = 64UL * 1024;
constexpr size_t kKvRowValueBytes = 256;
/// A live page with longer keys would not fit a frame.
constexpr size_t kKvNameBytes = 4096;
constexpr int kKvRelistMs = 200;

QString kvLeaseText(qint64 id)
{
    return id == 0 ? QString() : hex64(quint64(id));
}

/// Distinct keys have distinct names.
QString kvKeyName(std::string_view key)
{
    const QByteArray bytes = kv::bytesOf(key.substr(0, kKvNameBytes));
    const QString text = QString::fromUtf8(bytes);
    const bool isText = text.toUtf8() == bytes;
    QString name;
    for (const QChar character : isText ? text : QString::fromLatin1(bytes)) {
        if (character.isPrint() && character != u'\\' && (isText || character.unicode() < 0x80)) {
            name += character;
            continue;
        }
        const bool isByte = !isText || character.unicode() < 0x80;
        name += (isByte ? QStringLiteral("\\x%1") : QStringLiteral("\\u%1"))
                    .arg(uint(character.unicode()), isByte ? 2 : 4, 16, QLatin1Char('0'));
    }
    if (key.size() > kKvNameBytes)
        name += QStringLiteral("\\...%1").arg(qHash(QByteArrayView(key)), 0, 16);
    return name;
}

struct KvQuery {
    api::KvRange range;
    bool hidesSecrets = true;
    size_t valueBytes = SIZE_MAX;
    qsizetype pageBytes = kKvPageBytes;

    /// The interval that is left to read.
    kv::RangeRequest request() const
    {
        kv::RangeRequest out{.key = range.key, .revision = range.revision};
        if (!range.prefix)
            return out;
        if (!range.after.isEmpty() && range.after >= range.key)
            out.key = range.after + '\0';
        out.rangeEnd = kv::prefixEnd(range.key);
        return out;
    }
};

Result<api::KvPage> readKvPage(const kv::Client &keyspace, const KvQuery &query)
{
    api::KvPage page;
    page.revision = query.range.revision > 0 ? query.range.revision : keyspace.status().revision;
    qsizetype bytes = 0;
    const auto walked = keyspace.walkLocal(query.request(), [&](const kv::Record &record) {
        if (query.hidesSecrets && isKvSecret(record.key()))
            return true;
        page.more = page.items.size() == api::kKvPageRows || bytes >= query.pageBytes;
        if (page.more)
            return false;
        const KvEntry entry{
            kvKeyName(record.key()),
            kv::bytesOf(record.key()),
            kv::bytesOf(record.value().substr(0, query.valueBytes)),
            qint64(record.size),
            record.createRevision(),
            record.modRevision,
            record.version(),
            kvLeaseText(record.lease())};
        bytes += entry.name.size() + entry.key.size() + entry.value.size();
        page.items.append(entry);
        return true;
    });
    return walked.map([&page] { return page; });
}

/// Calls `read` once this node has applied every acknowledged write.
template <class Call, class Read>
void whenKvIsCurrent(kv::Client &keyspace, const Call &call, Read read)
{
    const KvQuery query{call.request(), call.caller().role < security::Role::Operator};
    if (query.hidesSecrets && isKvSecret(kv::viewOf(call->key)))
        return call.reply(fail(
            code::denied, QStringLiteral("Keys that contain /secrets/ need the role operator.")));
    keyspace.call(
        kv::RangeRequest{.key = "-", .countOnly = true},
        [call, query, read](const Result<kv::RangeResponse> &current) {
            if (current)
                read(query);
            else
                call.reply(fail(current.error()));
        });
}

void listKv(kv::Client &keyspace, const rpc::CallOf<api::kKvList> &call)
{
    whenKvIsCurrent(keyspace, call, [&keyspace, call](KvQuery query) {
        query.valueBytes = kKvListedValueBytes;
        call.reply(readKvPage(keyspace, query));
    });
}

/// Writes the next page whenever the client has read the previous one.
void streamKv(kv::Client &keyspace, const std::shared_ptr<rpc::Stream> &stream, KvQuery first)
{
    rpc::Stream *const to = stream.get();
    const auto writeLine = [to](const QJsonObject &line) { to->write(compactJson(line) + '\n'); };
    if (first.range.revision <= 0)
        first.range.revision = keyspace.status().revision;
    writeLine({{QStringLiteral("revision"), first.range.revision}});
    const auto next = std::make_shared<std::optional<KvQuery>>(std::move(first));
    const auto fill = [&keyspace, to, next, writeLine] {
        while (*next && to->queued() < kKvPageBytes) {
            KvQuery query = *std::exchange(*next, std::nullopt);
            const auto page = readKvPage(keyspace, query);
            if (!page)
                return to->abort(page.error());
            for (const KvEntry &entry : page->items)
                writeLine(codec::toJson(entry));
            if (!page->more)
                return to->end();
            query.range.after = page->items.last().key;
            *next = query;
        }
    };
    QObject::connect(to, &rpc::Stream::drained, to, fill);
    // This connection owns the stream until it has ended.
    QObject::connect(to, &rpc::Stream::ended, to, [stream, next] {
        next->reset();
        QMetaObject::invokeMethod(
            stream.get(), [stream] { stream->disconnect(); }, Qt::QueuedConnection);
    });
    fill();
}

void readKv(kv::Client &keyspace, const rpc::CallOf<api::kKvRead> &call)
{
    whenKvIsCurrent(keyspace, call, [&keyspace, call](const KvQuery &query) {
        const auto readable =
            keyspace.walkLocal(query.request(), [](const kv::Record &) { return false; });
        if (!readable)
            call.reply(fail(readable.error()));
        else if (const auto stream = call.raw()->stream())
            streamKv(keyspace, stream, query);
    });
}

void describeKvLeases(
    kv::Client &keyspace, const rpc::CallOf<api::kKvLeases> &call,
    const std::vector<kv::LeaseStatus> &leases)
{
    const size_t count = std::min<size_t>(leases.size(), api::kKvPageRows);
    const auto found = std::make_shared<api::KvLeases>();
    found->more = count < leases.size();
    if (count == 0)
        return call.reply(*found);
    // These calls share one read-index request, and so complete in order.
    for (size_t i = 0; i < count; ++i)
        keyspace.call(
            kv::LeaseTimeToLiveRequest{leases[i].id},
            [call, found,
             isLast = i + 1 == count](const Result<kv::LeaseTimeToLiveResponse> &lease) {
                if (lease && lease->ttl >= 0)
                    found->items.append({kvLeaseText(lease->id), lease->ttl, lease->grantedTtl});
                if (isLast)
                    call.reply(lease.map([&found](const auto &) { return *found; }));
            });
}

void listKvLeases(kv::Client &keyspace, const rpc::CallOf<api::kKvLeases> &call)
{
    bool isId = false;
    const auto id = qint64(call->id.toULongLong(&isId, 16));
    if (isId)
        return describeKvLeases(keyspace, call, {{id}});
    if (!call->id.isEmpty())
        return call.reply(fail(code::badInput, QStringLiteral("A lease ID is hexadecimal.")));
    keyspace.call(
        kv::LeaseLeasesRequest(), [&keyspace, call](const Result<kv::LeaseLeasesResponse> &all) {
            if (all)
                describeKvLeases(keyspace, call, all->leases);
            else
                call.reply(fail(all.error()));
        });
}

/// One page. After a change it stops watching and lists again shortly, which bounds its cost.
class KvCollection final : public rpc::Collection<KvEntry> {
public:
    KvCollection(kv::Client &keyspace, const api::KvScope &scope)
        : Collection(&KvEntry::name)
        , m_keyspace(keyspace)
        , m_query{{scope.prefix, true, scope.after}, true, kKvRowValueBytes, 16 * kKvPageBytes}
    {
        relist();
    }

private:
    void relist()
    {
        assign(readKvPage(m_keyspace, m_query).value_or(api::KvPage()).items);
        flush();
        const kv::RangeRequest range = m_query.request();
        m_watch = m_keyspace.watch({range.key, range.rangeEnd}, [this](const kv::WatchResponse &) {
            m_watch.reset();
            QTimer::singleShot(kKvRelistMs, this, [this] { relist(); });
        });
    }

    kv::Client &m_keyspace;
    KvQuery m_query;
    std::unique_ptr<kv::Watch> m_watch;
};

} // namespace

void addKvMethods(rpc::Methods &methods, kv::Client *keyspace)
{
    const auto absent = fail(
        code::unsupported,
        QStringLiteral("This node holds no v3 keyspace; only voters with the embedded store do."));
    const auto serve = [&](const auto &method, auto handler) {
        rpc::serve(methods, method, [keyspace, absent, handler](const auto &call) {
            if (keyspace)
                handler(*keyspace, call);
            else
                call.reply(absent);
        });
    };
    serve(api::kKvList, listKv);
    serve(api::kKvRead, readKv);
    serve(api::kKvLeases, listKvLeases);
    serve(api::kKvStatus, [](const kv::Client &client, const auto &call) {
        const kv::Status now = client.status();
        call.reply(api::KvStatus{
            now.enabled, now.revision, now.compactRevision, now.keys, now.leases, now.watchers,
            now.bytes, now.noSpace});
    });
    serve(api::kKvPut, [](kv::Client &client, const auto &call) {
        client.call(kv::PutRequest{call->key, call->value}, [call](const auto &written) {
            call.reply(written.map([](const auto &) {}));
        });
    });
    rpc::serveEach(
        methods, api::kKv,
        [keyspace, absent](const api::KvScope &scope, const rpc::CollectionDone &done) {
            if (keyspace)
                done(std::make_shared<KvCollection>(*keyspace, scope));
            else
                done(absent);
        });
}

} // namespace qd::control
