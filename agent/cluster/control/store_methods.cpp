// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/store_methods.h"

#include "agent/cluster/control/store_reading.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/model/secret_keys.h"

#include <algorithm>

namespace qd::control {
namespace {

using rpc::CallOf;
using security::Role;

void flatten(const store::Node &node, QList<StoreEntry> *out)
{
    for (const store::Node &child : node.children) {
        out->append(entryOf(child));
        flatten(child, out);
    }
}

bool seesSecrets(const rpc::Caller &caller)
{
    return caller.role >= Role::Operator;
}

/// The key of the call, or nothing after a refusal: /_qd holds what admits newcomers.
template <class Call>
std::optional<QString> keyOf(const Call &call)
{
    const QString key = canonicalKey(call->key);
    const bool own = key == QLatin1String("/_qd") || key.startsWith(QLatin1String("/_qd/"));
    if (own && call.caller().role < Role::Admin) {
        const QString why = QStringLiteral("Keys under /_qd need the role admin.");
        qCWarning(lcControl).noquote() << "refused:" << call.caller().text() << why;
        call.reply(fail(code::denied, why));
        return std::nullopt;
    }
    if ((key + u'/').startsWith(QLatin1String("/_qd/_secrets/"))) {
        call.reply(fail(code::denied, QStringLiteral("Only agents can access /_qd/_secrets.")));
        return std::nullopt;
    }
    if (isKubeSecret(key) && !seesSecrets(call.caller())) {
        call.reply(fail(
            code::denied, QStringLiteral("Keys under /registry/secrets need the role operator.")));
        return std::nullopt;
    }
    return key;
}

void removeSecrets(store::Node &node)
{
    std::erase_if(node.children, [](const store::Node &child) { return isKubeSecret(child.key); });
    for (store::Node &child : node.children) {
        if (child.key == QLatin1String("/registry"))
            removeSecrets(child);
    }
}

/// The result of a read, which may have started above the Secrets.
Result<store::Event> visibleTo(const rpc::Caller &caller, Result<store::Event> event)
{
    if (event && !seesSecrets(caller))
        removeSecrets(event->node);
    return event;
}

/// A value may be larger than a frame: the answer of a call shows its beginning.
constexpr qsizetype kShownValueBytes = 64 * 1024;

StoreEntry shownEntry(const store::Node &node)
{
    StoreEntry out = entryOf(node);
    out.value.truncate(kShownValueBytes);
    return out;
}

api::StoreChange writeAnswer(const store::Event &event)
{
    api::StoreChange out{event.action, shownEntry(event.node), qint64(event.node.modifiedIndex)};
    if (event.prevNode)
        out.previous = shownEntry(*event.prevNode);
    return out;
}

/// A directory may hold more than a frame does: a page of its children, those that come after a
/// key.
constexpr qsizetype kPageRows = 5'000;
constexpr qsizetype kPageBytes = 512 * 1024;

/// The store has names in the order of their bytes, which is not QString's.
api::StoreContents pageAnswer(const store::Event &event, const QString &after)
{
    const std::vector<store::Node> &all = event.node.children;
    auto next = std::upper_bound(
        all.begin(), all.end(), after.toUtf8(),
        [](const QByteArray &key, const store::Node &child) { return key < child.key.toUtf8(); });
    QList<StoreEntry> page;
    qsizetype bytes = 0;
    for (; next != all.end() && page.size() < kPageRows && bytes < kPageBytes; ++next) {
        const StoreEntry entry = shownEntry(*next);
        bytes += 3 * entry.key.size() + entry.value.size() + 64;
        page.append(entry);
    }
    return {shownEntry(event.node), page, next != all.end(), qint64(event.etcdIndex)};
}

void read(store::StoreClient &store, const CallOf<api::kStoreRead> &call)
{
    const auto key = keyOf(call);
    if (!key)
        return;
    store::GetRequest request;
    request.key = *key;
    request.recursive = call->recursive;
    request.quorum = call->quorum;
    request.sorted = true;
    store.get(request, [call](Result<store::Event> found) {
        const auto event = visibleTo(call.caller(), std::move(found));
        if (event)
            streamEntries(call.raw(), *event);
        else
            call.reply(fail(event.error()));
    });
}

void history(store::StoreClient &store, const CallOf<api::kStoreHistory> &call)
{
    const auto key = keyOf(call);
    if (!key)
        return;
    auto found = store.history(*key, call->recursive);
    if (found && !seesSecrets(call.caller()))
        std::erase_if(
            found->events, [](const store::Event &event) { return isKubeSecret(event.node.key); });
    if (found)
        streamHistory(call.raw(), *found);
    else
        call.reply(fail(found.error()));
}

void get(store::StoreClient &store, const CallOf<api::kStoreGet> &call)
{
    const auto key = keyOf(call);
    if (!key)
        return;
    store::GetRequest request;
    request.key = *key;
    request.recursive = call->recursive && !call->after;
    request.sorted = call->sorted || call->after;
    request.quorum = call->quorum;
    store.get(request, [call](Result<store::Event> found) {
        const auto event = visibleTo(call.caller(), std::move(found));
        if (!event)
            return call.reply(fail(event.error()));
        if (call->after)
            return call.reply(pageAnswer(*event, *call->after));
        call.reply(api::StoreContents{
            entryOf(event->node), descendants(event->node), {}, qint64(event->etcdIndex)});
    });
}

/// Why the store would ignore part of this write, or null. Like etcd's, it treats an empty
/// prevValue and a prevIndex of 0 as absent.
const char *ignoredPart(const api::StoreWrite &write, store::WriteRequest::Kind kind)
{
    const bool compares = write.prevValue || write.prevIndex;
    const bool mustBeNew = write.prevExist == false;
    if (write.prevValue && write.prevValue->isEmpty())
        return "prevValue cannot be empty; use prevIndex to guard a key with an empty value.";
    if (write.prevIndex && *write.prevIndex <= 0)
        return "prevIndex must be at least 1; use prevExist: false to require a new key.";
    if (kind == store::WriteRequest::Kind::Delete)
        return mustBeNew ? "prevExist: false cannot be used with a delete." : nullptr;
    if (compares && mustBeNew)
        return "prevExist: false cannot be combined with prevValue or prevIndex.";
    return compares && write.dir ? "dir cannot be combined with prevValue or prevIndex." : nullptr;
}

void write(
    store::StoreClient &store, const CallOf<api::kStoreSet> &call, store::WriteRequest::Kind kind)
{
    const auto key = keyOf(call);
    if (!key)
        return;
    if (const char *const reason = ignoredPart(call.request(), kind))
        return call.reply(fail(code::badInput, QLatin1String(reason)));
    store::WriteRequest request;
    request.kind = kind;
    request.key = *key;
    request.value = call->value;
    request.dir = call->dir;
    request.recursive = call->recursive;
    if (call->ttl) {
        request.ttl = *call->ttl;
        request.ttlGiven = true;
    }
    if (call->prevValue)
        request.prevValue = *call->prevValue;
    request.prevExist = call->prevExist;
    request.prevIndex = quint64(call->prevIndex.value_or(0));
    store.write(
        request, [call](const Result<store::Event> &event) { call.reply(event.map(writeAnswer)); });
}

QByteArray eventLine(const store::Event &event)
{
    return compactJson(eventJson(event)) + '\n';
}

/// A watcher that does not read what it asked for gets no more beyond this until it has.
constexpr qsizetype kMostQueued = 8 * 1024 * 1024;

/// A watch and the stream that it feeds; they end together.
struct WatchStream {
    std::shared_ptr<rpc::Stream> stream;
    std::unique_ptr<store::Watch> watch;
};

/// Not at once: it is one of the two that says that they have ended. Connections of the stream keep
/// both until then.
void letGo(const std::shared_ptr<WatchStream> &both)
{
    QMetaObject::invokeMethod(
        both->stream.get(),
        [both] {
            both->watch.reset();
            both->stream->disconnect();
        },
        Qt::QueuedConnection);
}

void watch(store::StoreClient &store, const CallOf<api::kStoreWatch> &call)
{
    const auto key = keyOf(call);
    if (!key)
        return;
    store::WatchRequest request;
    request.key = *key;
    request.recursive = call->recursive;
    request.stream = true;
    if (call->after)
        request.waitIndex = quint64(*call->after) + 1;
    auto both = std::make_shared<WatchStream>();
    both->stream = call.raw()->stream();
    if (!both->stream)
        return;
    rpc::Stream *const stream = both->stream.get();
    const QPointer<rpc::Stream> to(stream);
    // The connection below keeps `both` until the stream has ended.
    QObject::connect(stream, &rpc::Stream::ended, stream, [both] { letGo(both); });
    const std::weak_ptr<WatchStream> held = both;
    QObject::connect(stream, &rpc::Stream::drained, stream, [held](qsizetype, qsizetype left) {
        const auto of = held.lock();
        if (of && of->watch && left <= kMostQueued / 2)
            of->watch->resume();
    });
    const bool hidesSecrets = !seesSecrets(call.caller());
    both->watch = store.watch(request, [to, held, hidesSecrets](const Result<store::Event> &event) {
        if (!to || (event && hidesSecrets && isKubeSecret(event->node.key)))
            return;
        const auto of = held.lock();
        if (!event) {
            to->abort(event.error());
            if (of)
                letGo(of);
            return;
        }
        to->write(eventLine(*event));
        if (of && of->watch && to->queued() > kMostQueued)
            of->watch->pause();
    });
}

} // namespace

StoreEntry entryOf(const store::Node &node)
{
    StoreEntry out;
    out.key = node.key;
    out.value = node.value;
    out.dir = node.dir;
    out.createdIndex = qint64(node.createdIndex);
    out.modifiedIndex = qint64(node.modifiedIndex);
    if (node.expirationUs)
        out.expiration = QDateTime::fromMSecsSinceEpoch(*node.expirationUs / 1000, Qt::UTC);
    out.ttl = node.ttl.value_or(0);
    return out;
}

QList<StoreEntry> descendants(const store::Node &node)
{
    QList<StoreEntry> out;
    flatten(node, &out);
    return out;
}

QString canonicalKey(const QString &key)
{
    QStringList kept;
    const QStringList parts = key.split(QLatin1Char('/'), Qt::SkipEmptyParts);
    for (const QString &part : parts) {
        if (part == QLatin1String(".."))
            kept.isEmpty() ? void() : kept.removeLast();
        else if (part != QLatin1String("."))
            kept.append(part);
    }
    return QLatin1Char('/') + kept.join(QLatin1Char('/'));
}

void addStoreMethods(rpc::Methods &methods, store::StoreClient &store)
{
    using Kind = store::WriteRequest::Kind;
    rpc::serve(methods, api::kStoreGet, [&store](const auto &call) { get(store, call); });
    rpc::serve(methods, api::kStoreRead, [&store](const auto &call) { read(store, call); });
    rpc::serve(
        methods, api::kStoreSet, [&store](const auto &call) { write(store, call, Kind::Put); });
    rpc::serve(methods, api::kStoreDelete, [&store](const auto &call) {
        write(store, call, Kind::Delete);
    });
    rpc::serve(methods, api::kStoreHistory, [&store](const auto &call) { history(store, call); });
    rpc::serve(methods, api::kStoreWatch, [&store](const auto &call) { watch(store, call); });
}

} // namespace qd::control
