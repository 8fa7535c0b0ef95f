// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/sso/service.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/config/config.h"
#include "agent/operations/sso/accounts.h"
#include "agent/operations/sso/engine/setup_notes.h"
#include "agent/operations/sso/provider.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"

namespace qd::sso {
namespace {

const QString kSettingsKey = "/_qd/_secrets/sso";
constexpr int kMaxAnonymousCalls = 16;
constexpr qint64 kProbeIntervalMs = 60'000;

/// Serves the sso.* methods. A sign-in has no state here, so any voter can complete it.
class Service final : public operations::Feature {
public:
    explicit Service(operations::Context context)
        : m_context(std::move(context))
    {
        rpc::Methods &methods = m_context.agent.methods;
        rpc::serveTask(methods, api::kSsoGet, this, &Service::get, this);
        rpc::serveTask(methods, api::kSsoSet, this, &Service::set, this);
        rpc::serveTask(methods, api::kSsoGrant, this, &Service::grant, this);
        rpc::serveTask(methods, api::kSsoDisable, this, &Service::disable, this);
        rpc::serve(methods, api::kSsoBegin, [this](const auto &call) {
            limited(begin()).spawn(this, call);
        });
        rpc::serve(methods, api::kSsoLogin, [this](const auto &call) {
            limited(login(call.request())).spawn(this, call);
        });
    }

    QList<HealthProblem> problems() const override
    {
        const auto settings = m_settings.get();
        const QString cause = settings ? m_prober.error() : settings.error().text();
        if (cause.isEmpty() || !m_context.runtime.isLeader())
            return {};
        return {
            health::problemOf("sso.provider", health::Severity::Warning, {"sso", "sso"}, cause)};
    }

private:
    struct Stored : api::SsoSettings {
        quint64 index = 0;
    };

    void probe(operations::Step &step)
    {
        const api::SsoProvider provider = m_settings.all().value(QString()).provider;
        if (provider.issuer.isEmpty())
            return;
        step.act({}, reach(provider));
        step.repeatIn(kProbeIntervalMs);
    }

    static Task<> reach(api::SsoProvider provider)
    {
        QD_CO_TRY(co_await checkProvider(provider));
        co_return {};
    }

    /// These callers have no certificate, and each call makes requests to the provider.
    template <class T>
    Task<T> limited(Task<T> call)
    {
        if (m_anonymousCalls == kMaxAnonymousCalls)
            co_return fail(code::limit, "Too many sign-ins are in flight. Try again.");
        ++m_anonymousCalls;
        auto result = co_await call;
        --m_anonymousCalls;
        co_return result;
    }

    Task<Stored> load()
    {
        const auto read = co_await store::quorumGet(m_context.agent.store, kSettingsKey);
        if (isKeyNotFound(read))
            co_return Stored();
        QD_CO_TRY(read);
        QD_CO_TRY_ASSIGN(settings, kFormat.decode<api::SsoSettings>(read->node.value));
        co_return Stored{*settings, read->node.modifiedIndex};
    }

    /// Sessions end before the write, so that a crash leaves none with a withdrawn right. They end
    /// again after it, because a sign-in may have come between.
    Task<> save(Stored before, api::SsoSettings after)
    {
        const QByteArray json = kFormat.encode(after);
        QD_CO_TRY(require(json.size() <= kFormat.maxBytes, "The settings exceed 256 KiB."));
        const auto put = store::ifUnchanged(store::putRequest(kSettingsKey, json), before.index);
        const bool withdraws = withdrawsAccess(before, after);
        if (withdraws)
            QD_CO_TRY(co_await endSessions());
        QD_CO_TRY(co_await store::write(m_context.agent.store, put));
        if (withdraws)
            QD_CO_TRY(co_await endSessions());
        co_return {};
    }

    Task<> endSessions()
    {
        QD_CO_TRY(co_await removeAccounts(m_context.kubernetes));
        co_return co_await m_context.access->revokeSessions();
    }

    Task<api::SsoSettings> get()
    {
        QD_CO_TRY_ASSIGN(stored, co_await load());
        api::SsoSettings settings{stored->provider, stored->grants};
        settings.provider.clientSecret.reset();
        co_return settings;
    }

    Task<api::SsoAdvice> set(api::SsoProvider provider)
    {
        if (provider.issuer.isEmpty() || provider.clientId.isEmpty() ||
            provider.nameClaim.isEmpty() || provider.groupsClaim.isEmpty())
            co_return invalid("The issuer, the client ID and both claims must not be empty.");
        if (provider.hours < 1 || provider.hours > kMaxHours)
            co_return invalid("A session lasts from 1 to 24 hours.");
        QD_CO_TRY(
            require(provider.scopes.split(u' ').contains(u"openid"), "The scopes lack openid."));
        QD_CO_TRY_ASSIGN(stored, co_await load());
        if (!provider.clientSecret && provider.issuer == stored->provider.issuer)
            provider.clientSecret = stored->provider.clientSecret;
        if (!provider.ca && provider.issuer == stored->provider.issuer)
            provider.ca = stored->provider.ca;
        QD_CO_TRY_ASSIGN(metadata, co_await checkProvider(provider));
        const api::SsoSettings settings{provider, stored->grants};
        QD_CO_TRY(co_await save(*stored, settings));
        co_return api::SsoAdvice{setupNotes(provider, *metadata)};
    }

    Task<> grant(api::SsoGrant grant)
    {
        QD_CO_TRY_ASSIGN(stored, co_await load());
        api::SsoSettings settings{stored->provider, stored->grants};
        const auto isSame = [&](const api::SsoGrant &old) { return old.group == grant.group; };
        const bool existed = settings.grants.removeIf(isSame) > 0;
        if (grant.role == u"none") {
            QD_CO_TRY(require(existed, "The group \"" + grant.group + "\" has no role."));
            co_return co_await save(*stored, settings);
        }
        if (grant.group.isEmpty() || !security::roleFromName(grant.role))
            co_return invalid("Expected a group, and the role viewer, operator, admin or none.");
        if (!grant.namespaces.isEmpty()) {
            QD_CO_TRY(kube::confined::checkScope(grant.role, grant.namespaces));
            QD_CO_TRY(co_await prepareGrant(m_context.kubernetes, grant.namespaces, grant.role));
        }
        settings.grants.append(grant);
        co_return co_await save(*stored, settings);
    }

    Task<> disable()
    {
        QD_CO_TRY_ASSIGN(stored, co_await load());
        co_return co_await save(*stored, api::SsoSettings());
    }

    Task<api::SsoPage> begin()
    {
        QD_CO_TRY_ASSIGN(stored, co_await load());
        co_return co_await findSignInPage(stored->provider);
    }

    Task<api::SsoSession> login(api::SsoProof proof)
    {
        const qint64 now = m_context.kubernetes.nowMs() / 1000;
        QD_CO_TRY_ASSIGN(stored, co_await load());
        QD_CO_TRY_ASSIGN(claims, co_await redeem(stored->provider, proof, now));
        QD_CO_TRY_ASSIGN(person, personOf(*claims, *stored));
        QD_CO_TRY_ASSIGN(ca, m_context.access->issuer());
        const auto expires =
            QDateTime::fromSecsSinceEpoch(now + stored->provider.hours * 3600LL, Qt::UTC);
        auto issuing =
            person->roles.isEmpty()
                ? m_context.access->certifySession(person->name, person->role, proof.csr, expires)
                : issueToken(m_context.kubernetes, *person, expires, *ca);
        QD_CO_TRY_ASSIGN(credential, co_await issuing);
        // Either this read sees a concurrent change, or that change ends the new session.
        QD_CO_TRY_ASSIGN(current, co_await load());
        if (withdrawsAccess(*stored, *current))
            co_return fail(code::conflict, "The settings have just changed. Sign in again.");
        api::SsoSession session{person->name, person->role, person->roles.keys(), expires};
        session.ca = ca->certificatePem();
        session.credential = *credential;
        session.kubePort = m_context.config.kubePort;
        for (const control::Member &member : m_context.agent.membership.members()) {
            if (!member.worker && !member.address.isEmpty())
                session.addresses.append(formatHostPort(member.address, member.controlPort));
        }
        co_return session;
    }

    operations::Context m_context;
    int m_anonymousCalls = 0;
    operations::Records<api::SsoSettings> m_settings{m_context.agent.store, kSettingsKey, kFormat};
    operations::Controller m_prober{
        m_context.runtime,
        {.name = "single sign-on",
         .records = {&m_settings},
         .backoff = {std::chrono::seconds(2), std::chrono::seconds(30)},
         .needsQuorum = false,
         .reportsFailures = false,
         .step = std::bind_front(&Service::probe, this)}};
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.access ? std::make_unique<Service>(context) : nullptr;
}

} // namespace qd::sso
