// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/remote_connector.h"

#include "console/client/provision/shell.h"
#include "console/client/session/remote_client.h"
#include "console/client/session/renewal.h"
#include "console/ui/window/hosted_runner.h"
#include "shared/base/log.h"
#include "shared/net/security/join_token.h"
#include "shared/net/security/verify.h"

#include <QHostInfo>

namespace qd::window {
namespace {

QString userName()
{
    const QString user = qEnvironmentVariable("USER", QStringLiteral("someone"));
    return user + QLatin1Char('@') + QHostInfo::localHostName();
}

} // namespace

RemoteConnector::RemoteConnector(QString folder, QString scriptProgram)
    : m_folder(std::move(folder))
    , m_scriptProgram(std::move(scriptProgram))
    , m_profiles(std::make_shared<session::UserProfiles>(m_folder))
{
}

QList<models::ProfileEntry> RemoteConnector::profiles() const
{
    QList<models::ProfileEntry> out;
    const QList<session::Profile> all = m_profiles->store().all();
    for (const session::Profile &profile : all)
        out.append({profile.name, profile.clusterName, profile.addresses.value(0), profile.via});
    return out;
}

void RemoteConnector::prepare(const QString &profile, const Done &done)
{
    const auto &preparation = m_preparations[profile] = std::make_unique<Preparation>();
    if (m_pairing) // closes its SSH session; it may be the caller
        m_pairing.release()->deleteLater();
    const auto chosen = m_profiles->choose(profile);
    if (!chosen)
        return done(fail(chosen.error()));
    const auto route = session::Route::of(*chosen, m_prompter);
    if (!route)
        return done(fail(route.error()));
    preparation->route = *route;
    m_profiles->keys().unlock(
        chosen->name, [context = QPointer(preparation.get()), done](const Result<void> &unlocked) {
            if (context && unlocked)
                context->route.open(context, done);
            else if (context)
                done(unlocked);
        });
}

void RemoteConnector::removeKey(const QString &profile, const Done &done)
{
    m_profiles->keys().removeFromKeychain(profile, done);
}

Result<std::unique_ptr<session::Client>> RemoteConnector::open(const QString &profile)
{
    const auto chosen = m_profiles->choose(profile);
    if (!chosen)
        return fail(chosen.error());
    const auto credentials = m_profiles->store().credentials(*chosen);
    if (!credentials)
        return fail(credentials.error());
    session::RemoteClient::Setup setup;
    setup.addresses = chosen->addresses;
    setup.credentials = *credentials;
    if (const auto &preparation = m_preparations[profile])
        setup.tunnel = std::exchange(preparation->route, {}).tunnel();
    auto client = std::make_unique<session::RemoteClient>(setup);
    QObject::connect(
        client.get(), &session::RemoteClient::addressesLearnt, client.get(),
        [profiles = m_profiles, known = *chosen](const QStringList &addresses) {
            auto more = profiles->store().load(known.name).value_or(known); // it may be renewed
            more.addresses = addresses;
            if (const auto kept = profiles->store().update(more); !kept)
                qCWarning(lcSession).noquote() << kept.error().text();
        });
    session::Renewal::attach(*client, m_profiles, chosen->name);
    client->connectToCluster();
    return std::unique_ptr<session::Client>(std::move(client));
}

void RemoteConnector::enableProvisioning(provision::Environment &environment) const
{
    environment = {m_profiles, m_prompter, provision::sshLogin(m_prompter, {})};
}

void RemoteConnector::forget(const QString &profile)
{
    m_profiles->store().remove(profile);
}

void RemoteConnector::beginPairing(
    const QString &token, const QString &address, const QString &via,
    std::function<void(const Result<QString> &)> done)
{
    const auto parsed = security::JoinToken::parse(token);
    if (!parsed) {
        done(fail(parsed.error()));
        return;
    }
    const auto route = session::Route::create(via, m_prompter);
    if (!route)
        return done(fail(route.error()));
    m_fingerprint = parsed->fingerprint;
    m_pairing = std::make_unique<session::Pairing>(*parsed, address);
    m_pairing->setRoute(*route);
    m_pairing->begin(std::move(done));
}

void RemoteConnector::confirmPairing(
    const QString &profileName, std::function<void(const Result<QString> &)> done)
{
    if (!m_pairing) {
        done(fail(code::cancelled, QStringLiteral("Pairing was cancelled.")));
        return;
    }
    if (const auto free = requireFree(profileName); !free) {
        done(fail(free.error()));
        return;
    }
    m_pairing->confirm(
        profileName, userName(),
        [this, done = std::move(done)](const Result<session::Paired> &paired) {
            keep(paired, done);
        });
}

Result<void> RemoteConnector::requireFree(const QString &name) const
{
    const auto old = m_profiles->store().load(name);
    if (!old || security::keyFingerprint(QSslCertificate(old->authority)) == m_fingerprint)
        return {};
    return fail(
        code::conflict,
        QStringLiteral("Profile \"%1\" belongs to another cluster. Choose a different name.")
            .arg(name));
}

void RemoteConnector::keep(
    const Result<session::Paired> &paired, const std::function<void(const Result<QString> &)> &done)
{
    if (!paired)
        return done(fail(paired.error()));
    // The name may have come from the cluster only now.
    const QString name = paired->profile.name;
    if (const auto free = requireFree(name); !free)
        return done(fail(free.error()));
    m_profiles->add(paired->profile, paired->keyPem, [name, done](const Result<QString> &warning) {
        if (warning && !warning->isEmpty())
            qCWarning(lcSession).noquote() << *warning;
        done(warning ? Result<QString>(name) : warning);
    });
}

std::unique_ptr<models::ScriptRunner> RemoteConnector::scriptRunner(const QString &profile)
{
    QStringList options;
    if (!m_folder.isEmpty())
        options << QStringLiteral("--config") << m_folder;
    if (!profile.isEmpty())
        options << QStringLiteral("--profile") << profile;
    return makeHostedRunner(m_scriptProgram, options);
}

} // namespace qd::window
