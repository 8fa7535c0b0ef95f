// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/route.h"

#include "console/client/session/profile.h"
#include "console/client/ssh/client_config.h"
#include "console/client/ssh/jump_host.h"

namespace qd::session {
namespace {

using JumpHosts = QList<std::shared_ptr<ssh::JumpHost>>;

/// A host that cannot be reached moves to the end. A refusal or a wrong host key is reported.
void logInToAny(
    const std::shared_ptr<JumpHosts> &hosts, qsizetype attempts, QObject *context,
    const ssh::JumpHost::Done &done)
{
    ssh::JumpHost *const tried = hosts->first().get();
    // A weak reference, because the host owns its pending callbacks.
    tried->logIn(context, [=, weak = std::weak_ptr(hosts)](const Result<void> &login) {
        const auto all = weak.lock();
        const bool isDown = !login && (login.error().code == code::unreachable ||
                                       login.error().code == code::deadline);
        if (!all || !isDown || attempts == 1)
            return done(login);
        if (all->first().get() == tried) // unless another connection has noticed it first
            all->append(all->takeFirst());
        logInToAny(all, attempts - 1, context, done);
    });
}

} // namespace

Result<Route> Route::create(const QString &via, const ssh::Prompter &prompter)
{
    return of({.via = via}, prompter);
}

Result<Route> Route::of(const Profile &profile, const ssh::Prompter &prompter)
{
    Route route;
    if (profile.via.isEmpty())
        return route;
    route.m_via = profile.via;
    route.m_jumpHosts = std::make_shared<JumpHosts>();
    QStringList destinations = QStringList{profile.via} + profile.voterVias;
    destinations.removeDuplicates();
    for (const QString &destination : std::as_const(destinations)) {
        auto target = ssh::resolveDestination(destination);
        QD_TRY(target);
        target->prompter = prompter;
        if (!profile.viaIdentity.isEmpty()) {
            target->identityFiles = QStringList{profile.viaIdentity};
            target->identitiesOnly = true;
        }
        route.m_jumpHosts->append(std::make_shared<ssh::JumpHost>(*target));
    }
    return route;
}

rpc::Tunnel Route::tunnel() const
{
    if (!m_jumpHosts)
        return {};
    return [hosts = m_jumpHosts](
               const QString &host, quint16 port, QAbstractSocket *socket,
               const ssh::JumpHost::Done &done) {
        logInToAny(
            hosts, hosts->size(), socket,
            [=, weak = std::weak_ptr(hosts)](const Result<void> &login) {
                if (const auto all = weak.lock(); all && login)
                    all->first()->forward(host, port, socket, done);
                else
                    done(
                        login ? fail(code::unreachable, "The connection to the jump host was lost")
                              : login);
            });
    };
}

void Route::open(QObject *context, const std::function<void(const Result<void> &)> &done) const
{
    if (m_jumpHosts)
        logInToAny(m_jumpHosts, m_jumpHosts->size(), context, done);
    else
        done({});
}

} // namespace qd::session
