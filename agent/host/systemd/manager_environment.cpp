// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/manager_environment.h"

#include <QDBusVariant>
#include <algorithm>

namespace qd::systemd {

namespace {

bool selectsEtcdApi(const QString &assignment)
{
    return assignment.startsWith(u"ETCDCTL_API=");
}

} // namespace

void setManagerEnvironment(
    Client &client, const QStringList &assignments, const Client::ReplyHandler &done)
{
    const auto update = [&client, assignments, done](const Result<QVariantList> &reply) {
        if (!reply)
            return done(reply);
        const QStringList current = reply->value(0).value<QDBusVariant>().variant().toStringList();
        const bool keepsApi = std::any_of(current.begin(), current.end(), selectsEtcdApi);
        QStringList changes = assignments;
        changes.removeIf([&](const QString &assignment) {
            return current.contains(assignment) || (keepsApi && selectsEtcdApi(assignment));
        });
        if (changes.isEmpty())
            return done(reply);
        client.manager(QStringLiteral("SetEnvironment"), {changes}, done);
    };
    client.managerProperty(QStringLiteral("Environment"), update);
}

} // namespace qd::systemd
