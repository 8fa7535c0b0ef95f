// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/client/operations.h"

namespace qd::store {
namespace {

Task<> editWithRetries(StoreClient *store, QString key, KeyEdit edit, EditOptions options)
{
    for (int attempt = 1;; ++attempt) {
        const auto read = co_await quorumGet(*store, key);
        if (!isOkOrKeyNotFound(read))
            co_return fail(read.error());
        const auto stored = read.map([](const Event &event) { return event.node.value; });
        QD_CO_TRY_ASSIGN(value, edit(stored));
        if (*value == stored.value_or(QByteArray()))
            co_return {};
        const WriteRequest request =
            ifUnchanged(putRequest(key, *value), read ? read->node.modifiedIndex : 0);
        const auto written = co_await write(*store, request);
        if (written)
            co_return {};
        const Error &error = written.error();
        if (!isLostRace(error) &&
            !(options.retryUnknownOutcome && error.code == code::unknownOutcome))
            co_return fail(error);
        if (attempt >= options.maxAttempts)
            co_return fail(options.exhausted.value_or(error));
    }
}

} // namespace

Task<Event> get(StoreClient &store, const GetRequest &request)
{
    return fromCallback<Event>([&store, request](const auto &done) { store.get(request, done); });
}

Task<Event> quorumGet(StoreClient &store, const QString &key)
{
    return get(store, {.key = key, .quorum = true});
}

Task<Event> quorumList(StoreClient &store, const QString &key)
{
    return get(store, {.key = key, .recursive = true, .quorum = true});
}

Task<Event> write(StoreClient &store, const WriteRequest &request)
{
    return fromCallback<Event>([&store, request](const auto &done) { store.write(request, done); });
}

quint64 storeIndex(const Result<Event> &response)
{
    return response ? response->etcdIndex
                    : response.error().detail.value(QStringLiteral("index")).toULongLong();
}

Task<> editKey(StoreClient &store, const QString &key, KeyEdit edit, const EditOptions &options)
{
    return editWithRetries(&store, key, std::move(edit), options);
}

} // namespace qd::store
