// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/registry.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/kinds/rbac.h"
#include "agent/kube/registry/conversion.h"
#include "agent/kube/registry/webhooks.h"
#include "agent/store/client/operations.h"
#include "shared/async/request_queue.h"
#include "shared/base/log.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::registry {
namespace {

using Action = Decision::Action;

constexpr int kMaxWriteAttempts = 32;
constexpr qint64 kEventTtlSeconds = 3600;
/// Well above the time for which a write can be in flight.
constexpr qint64 kAllocationLockSeconds = 20;
const QString kAllocationLock = storage::kRoot + "/ranges/lock";

/// Only the first two are sent to webhooks.
enum class Intent { Write, Delete, Evict, Mutate, Activate };

struct Committed {
    Written written;
    bool gone = false;
};

class Registry final : public Api {
public:
    Registry(
        store::StoreClient &store, Cache &cache, const Clock &clock,
        std::function<Task<>()> prepare, SaveObject save, CheckService checkService)
        : m_store(store)
        , m_cache(cache)
        , m_clock(clock)
        , m_prepare(std::move(prepare))
        , m_save(save)
        , m_checkService(std::move(checkService))
    {
        for (const auto &service : cache.state().all(Kind::Service))
            m_taken.add(service.second->json);
        QObject::connect(&cache, &Cache::changed, &m_receiver, [this](const Change &change) {
            m_taken.note(change);
        });
    }

    Task<Written> create(Kind kind, QJsonObject object, WriteOptions options) override
    {
        const QString prefix = stringAt(object, "metadata.generateName");
        const bool isGenerated = stringAt(object, "metadata.name").isEmpty() && !prefix.isEmpty();
        const DecideWrite decide = [&](const Inputs &in) {
            return decideCreate(in, object, options);
        };
        for (int attempt = 1;; ++attempt) {
            if (isGenerated)
                setAt(object, "metadata.name", generateName(prefix, m_random));
            const Key key = keyOf(kind, object);
            const auto done = co_await commit(key, decide, options, Intent::Write);
            if (done || !isGenerated || !hasReason(done.error(), "AlreadyExists") ||
                attempt == kMaxWriteAttempts)
                co_return done.map(&Committed::written);
        }
    }

    Task<Written> update(Kind kind, QJsonObject object, WriteOptions options) override
    {
        const DecideWrite decide = [&](const Inputs &in) {
            return decideUpdate(in, object, options);
        };
        const Key key = keyOf(kind, object);
        const auto done = co_await commit(key, decide, options, Intent::Write);
        co_return done.map(&Committed::written);
    }

    Task<Written> patch(Key key, PatchType type, QJsonValue patch, WriteOptions options) override
    {
        const DecideWrite decide = [&](const Inputs &in) {
            return decidePatch(in, type, patch, options);
        };
        const auto done = co_await commit(key, decide, options, Intent::Write);
        co_return done.map(&Committed::written);
    }

    Task<Removed> remove(Key key, DeleteOptions options) override
    {
        const DecideWrite decide = [&](const Inputs &in) { return decideDelete(in, options); };
        const WriteOptions common{.dryRun = options.dryRun, .user = options.user};
        const Intent intent = options.isEviction ? Intent::Evict : Intent::Delete;
        const auto done = co_await commit(key, decide, common, intent);
        co_return done.map([](const Committed &c) {
            return Removed{c.written.object, c.gone, c.written.warnings};
        });
    }

    Task<ObjectPtr> mutate(Key key, QString uid, Mutation mutation) override
    {
        const DecideWrite decide = [&](const Inputs &in) {
            return decideMutation(in, uid, mutation);
        };
        const WriteOptions options;
        const auto done = co_await commit(key, decide, options, Intent::Mutate);
        co_return done.map([](const Committed &c) { return c.written.object; });
    }

    Task<> activate() override
    {
        if (m_prepare) {
            QD_CO_TRY(co_await m_prepare());
        }
        std::vector<std::pair<Kind, QJsonObject>> objects;
        for (const char *name : {"default", "kube-node-lease", "kube-public", "kube-system"})
            objects.emplace_back(
                Kind::Namespace, QJsonObject{{"metadata", QJsonObject{{"name", name}}}});
        objects.emplace_back(Kind::Service, apiService());
        std::ranges::move(rbac::defaultPolicy(), std::back_inserter(objects));
        for (const Resource &resource : resources()) {
            const kinds::Definition *definition = kinds::definitionOf(resource.kind);
            if (!definition || !definition->initialObjects)
                continue;
            for (const QJsonObject &object : definition->initialObjects(m_cache.state()))
                objects.emplace_back(resource.kind, object);
        }
        const WriteOptions options;
        for (auto &entry : objects) {
            // By now the cache has the namespaces, and so the range, which was stored before them.
            if (entry.first == Kind::Service)
                setAt(entry.second, "spec.clusterIP", apiAddress(m_cache.state().serviceRange()));
            const Key key = keyOf(entry.first, entry.second);
            if (m_cache.state().find(key))
                continue;
            const DecideWrite decide = [&](const Inputs &in) {
                return decideCreate(in, entry.second, options);
            };
            const auto created = co_await commit(key, decide, options, Intent::Activate);
            if (!created && !hasReason(created.error(), "AlreadyExists"))
                co_return fail(created.error());
        }
        co_return {};
    }

private:
    /// Held during a write with Decision::allocates, so that two nodes cannot take the same thing.
    struct AllocationLock {
        store::StoreClient &store;
        quint64 index = 0;

        ~AllocationLock() { release(); }
        void release()
        {
            if (index != 0)
                store.write(
                    store::ifUnchanged(
                        store::deleteRequest(kAllocationLock), std::exchange(index, 0)),
                    ignore);
        }
    };

    static QJsonObject apiService()
    {
        const QJsonObject labels{{"component", "apiserver"}, {"provider", "kubernetes"}};
        const QJsonObject port{{"name", "https"}, {"port", 443}, {"targetPort", kDefaultApiPort}};
        return {
            {"metadata",
             QJsonObject{{"namespace", "default"}, {"name", "kubernetes"}, {"labels", labels}}},
            {"spec", QJsonObject{{"ports", QJsonArray{port}}}}};
    }

    /// The store index of the write, once the cache has reached it.
    Task<quint64> send(store::WriteRequest request)
    {
        QD_CO_TRY_ASSIGN(event, co_await store::write(m_store, request));
        ignore(co_await m_cache.reach(event->node.modifiedIndex));
        co_return event->node.modifiedIndex;
    }

    /// The store keeps a directory after its last key. It refuses to delete one that is not empty.
    void removeDirectoriesOf(const QString &ns)
    {
        for (const Resource &resource : resources()) {
            if (!resource.has(Resource::Namespaced))
                continue;
            auto request =
                store::deleteRequest(storage::pathOf({resource.kind, ns, {}}).chopped(1));
            request.dir = true;
            if (const auto found = m_store.getLocal({.key = request.key}); found && found->node.dir)
                m_store.write(request, ignore);
        }
    }

    std::optional<store::WriteRequest>
    savingOf(const Inputs &in, const Decision &decision, Intent intent) const
    {
        if (!m_save || !in.current || in.current->deleting || intent == Intent::Mutate)
            return std::nullopt;
        return m_save(in.state, *in.current, decision.object, in.nowMs);
    }

    /// A full store must still accept the deletion.
    Task<> save(store::WriteRequest request, Key key)
    {
        const auto saved = co_await store::write(m_store, request);
        if (!saved && saved.error().code != code::noSpace && saved.error().code != code::limit)
            co_return fail(saved.error());
        if (!saved)
            qCWarning(lcNode).noquote()
                << storage::pathOf(key) << "is not kept in the trash:" << saved.error().text();
        co_return {};
    }

    Task<quint64> lockAllocations()
    {
        const auto request = store::createRequest(kAllocationLock, {}, kAllocationLockSeconds);
        const qint64 deadlineMs = m_clock.monotonicMs() + 2000 * kAllocationLockSeconds;
        for (quint64 pauseMs = 4;; pauseMs = std::min<quint64>(2 * pauseMs, 250)) {
            const auto index = co_await send(request);
            if (index || !isLostRace(index.error()))
                co_return index;
            if (m_clock.monotonicMs() > deadlineMs)
                co_return fail(
                    code::deadline,
                    "Timed out waiting to allocate an address, a quota or a disruption");
            co_await sleepFor(std::chrono::milliseconds(1 + m_random.below(pauseMs)));
        }
    }

    static Result<store::WriteRequest> requestFor(const Inputs &in, const Decision &decision)
    {
        const QString path = storage::pathOf(in.key);
        const quint64 index = in.current ? in.current->resourceVersion : 0;
        if (decision.action == Action::Delete)
            return store::ifUnchanged(store::deleteRequest(path), index);
        const QByteArray value = storage::encode(decision.object);
        if (value.size() > kMaxObjectBytes)
            return fail(
                code::limit,
                QStringLiteral("The object is larger than %1 bytes").arg(kMaxObjectBytes));
        const qint64 ttl = in.key.kind == Kind::Event ? kEventTtlSeconds : 0;
        return store::ifUnchanged(store::putRequest(path, value, ttl), index);
    }

    Committed resultOf(const Inputs &in, const Decision &decision, quint64 index) const
    {
        ObjectPtr object =
            decision.action == Action::None ? in.current : m_cache.state().find(in.key);
        if (decision.action != Action::None && (!object || object->resourceVersion != index))
            object = makeObject(in.key.kind, decision.object, index);
        return {{object, !in.current, decision.warnings}, decision.action == Action::Delete};
    }

    /// Empty if no webhook or policy has a rule for the write.
    std::optional<Review>
    reviewFor(const Inputs &in, const WriteOptions &options, Intent intent) const
    {
        if (intent != Intent::Write && intent != Intent::Delete)
            return std::nullopt;
        // In Kubernetes, a rule for updates of the object does not stop an autoscaler.
        if (options.scale && options.user.name.isEmpty())
            return std::nullopt;
        const Review review{
            in.key,
            intent == Intent::Delete ? "DELETE"
            : in.current             ? "UPDATE"
                                     : "CREATE",
            options};
        return needsReview(m_cache.state(), review) ? std::optional(review) : std::nullopt;
    }

    /// Decides from the cache and writes conditionally, so the usual write needs no read. An
    /// outcome that no write confirms is decided again from a synchronized cache; for "no change",
    /// not that of a mutation. Webhooks are called once for each version of the object.
    Task<Committed> commit(Key key, DecideWrite decide, WriteOptions options, Intent intent)
    {
        AllocationLock lock{m_store};
        bool isSynced = false;
        bool needsCheck = m_checkService && key.kind == Kind::Service && intent == Intent::Write &&
                          !options.user.name.isEmpty();
        std::optional<Review> reviewed;
        WriteConverter converter(options.version, [&lock] { lock.release(); });
        for (int attempt = 0; attempt < kMaxWriteAttempts; ++attempt) {
            if (attempt > 0 && lock.index == 0 && !options.user.name.isEmpty())
                co_await awaitTurn(options.user.name); // all losers of a race resume together
            Inputs in{m_cache.state(),         key,      m_cache.state().find(key),
                      m_clock.wallUs() / 1000, m_random, m_taken};
            const bool converts =
                intent == Intent::Write && hasConversionWebhook(in.state, key.kind);
            if (converts) {
                QD_CO_TRY(co_await converter.load(&in));
            }
            if (reviewed && reviewed->previous != (in.current ? in.current->json : QJsonObject()))
                reviewed.reset();
            if (const auto review = reviewed ? std::nullopt : reviewFor(in, options, intent)) {
                lock.release(); // a slow webhook must not delay other writes
                if (std::exchange(isSynced, true)) {
                    QD_CO_TRY_ASSIGN(outcome, co_await runWebhooks(in, decide, *review));
                    reviewed = *outcome;
                } else {
                    QD_CO_TRY(co_await m_cache.sync());
                }
                continue;
            }
            if (reviewed)
                in.mutated = reviewed->object;
            auto decision = decide(in);
            if (decision && decision->action == Action::Put && std::exchange(needsCheck, false)) {
                QD_CO_TRY(co_await m_checkService(key, decision->object));
            }
            if (decision && reviewed)
                decision->warnings += reviewed->warnings;
            if (decision && converts) {
                QD_CO_TRY(co_await converter.store(&in, &*decision));
            }
            const auto request =
                decision.and_then([&](const Decision &d) -> Result<store::WriteRequest> {
                    return d.action == Action::None ? store::WriteRequest() : requestFor(in, d);
                });
            const bool writes = request && decision->action != Action::None && !options.dryRun;
            if (!writes && (isSynced || (request && intent == Intent::Mutate)))
                co_return request.map([&](const auto &) { return resultOf(in, *decision, 0); });
            if (writes && decision->allocates && lock.index == 0) {
                QD_CO_TRY_ASSIGN(index, co_await lockAllocations());
                lock.index = *index;
                continue;
            }
            if (const auto saving = writes ? savingOf(in, *decision, intent) : std::nullopt)
                QD_CO_TRY(co_await save(*saving, key));
            if (writes) {
                const auto index = co_await send(*request);
                if (index && key.kind == Kind::Namespace && decision->action == Action::Delete)
                    removeDirectoriesOf(key.name);
                if (index || !isLostRace(index.error()))
                    co_return index.map([&](quint64 at) { return resultOf(in, *decision, at); });
            }
            QD_CO_TRY(co_await m_cache.sync());
            if (writes && isSynced && !in.current && !m_cache.state().find(key))
                co_return fail(
                    conflictError(key, storage::pathOf(key) + " holds a value of another program"));
            isSynced = true;
        }
        co_return fail(conflictError(key, "the object is being modified too often"));
    }

    store::StoreClient &m_store;
    Cache &m_cache;
    const Clock &m_clock;
    std::function<Task<>()> m_prepare;
    SaveObject m_save;
    CheckService m_checkService;
    SeededRandom m_random{SystemRandom().next()};
    Taken m_taken;
    QObject m_receiver;
};

} // namespace

std::unique_ptr<Api> start(
    store::StoreClient &store, Cache &cache, const Clock &clock, std::function<Task<>()> prepare,
    SaveObject save, CheckService checkService)
{
    return std::make_unique<Registry>(
        store, cache, clock, std::move(prepare), save, std::move(checkService));
}

} // namespace qd::kube::registry
