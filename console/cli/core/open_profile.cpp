// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/program.h"
#include "console/client/api/quorum_watch.h"
#include "console/client/session/remote_client.h"
#include "console/client/session/renewal.h"
#include "console/client/session/route.h"
#include "console/client/session/user_profiles.h"
#include "console/client/users/sign_in.h"
#include "shared/protocol/api/catalog.h"

namespace qd::cli {
namespace {

Error unusable(const session::Profile &profile, const Error &cause)
{
    return cause.during(QStringLiteral("The profile \"%1\" cannot be used").arg(profile.name));
}

/// The profile's key must be unlocked.
Result<std::shared_ptr<session::Client>> startClient(
    const std::shared_ptr<session::UserProfiles> &profiles, const QString &name,
    const session::Route &route)
{
    const auto chosen = profiles->choose(name);
    if (!chosen)
        return fail(chosen.error());
    if (!chosen->namespaces.isEmpty())
        return users::openConfined(profiles, *chosen, route.tunnel());
    const auto credentials = profiles->store().credentials(*chosen);
    if (!credentials)
        return fail(unusable(*chosen, credentials.error()));
    session::RemoteClient::Setup setup;
    setup.addresses = chosen->addresses;
    setup.credentials = *credentials;
    setup.tunnel = route.tunnel();
    setup.clientName = QStringLiteral("qdctl");
    setup.isRead = api::isDeclaredRead;
    auto client = std::make_shared<session::RemoteClient>(setup);
    QObject::connect(
        client.get(), &session::RemoteClient::addressesLearnt, client.get(),
        [profiles, known = *chosen](const QStringList &addresses) {
            auto more = profiles->store().load(known.name).value_or(known); // it may be renewed
            more.addresses = addresses;
            // A folder that cannot be written costs the memory of an address, not the command.
            if (const auto kept = profiles->store().update(more); !kept)
                qWarning("%s", qPrintable(kept.error().text()));
        });
    users::noteSessionEnd(*client, profiles, *chosen);
    if (!chosen->usesSso())
        session::Renewal::attach(*client, profiles, chosen->name);
    session::QuorumWatch::attach(*client);
    // After the caller has connected to its signals.
    QMetaObject::invokeMethod(
        client.get(), &session::RemoteClient::connectToCluster, Qt::QueuedConnection);
    return client;
}

} // namespace

Result<Opened> openProfile(const QString &config, const QString &profile)
{
    const auto profiles = std::make_shared<session::UserProfiles>(config);
    const auto chosen = profiles->choose(profile);
    if (!chosen)
        return fail(chosen.error());
    if (chosen->needsSignIn())
        return fail(
            code::denied,
            "Your session has ended. Run: qdctl access login --profile " + chosen->name);
    const auto route = session::Route::of(*chosen, ssh::promptOnTerminal);
    if (!route)
        return fail(unusable(*chosen, route.error()).as(code::corrupt));
    Opened out{nullptr, chosen->name, int(qMax<qsizetype>(1, chosen->addresses.size()))};
    out.prepare = [profiles, known = *chosen,
                   route = *route](bool patient, QObject *context, const Opened::Ready &done) {
        // A weak reference: the key store owns its pending callbacks.
        const auto start = [weak = std::weak_ptr(profiles), known, route, patient,
                            done](const Result<void> &opened) {
            if (opened || (patient && statusOf(opened.error()) == exit_status::cannotReach))
                done(startClient(weak.lock(), known.name, route));
            else
                done(fail(opened.error()));
        };
        profiles->keys().unlock(known.name, [=](const Result<void> &unlocked) {
            if (unlocked)
                route.open(context, start);
            else
                done(fail(unusable(known, unlocked.error())));
        });
    };
    return out;
}

} // namespace qd::cli
