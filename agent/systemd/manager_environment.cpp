// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/systemd/manager_environment.h"

#include "shared/base/log.h"

#include <QDBusVariant>
#include <algorithm>

namespace qd::systemd {

namespace {

bool selectsEtcdApi(const QString &assignment)
{
    return assignment.startsWith(u"ETCDCTL_API=");
}

template <class T>
bool succeeded(const Result<T> &reply)
{
    if (!reply)
        qCWarning(lcFleet).noquote()
            << "Cannot set etcdctl's environment for units:" << reply.error().text();
    return reply.has_value();
}

} // namespace

void setManagerEnvironment(Client &client, const QStringList &assignments)
{
    if (assignments.isEmpty())
        return;
    const auto update = [&client, assignments](const Result<QVariantList> &reply) {
        if (!succeeded(reply))
            return;
        const QStringList current = reply->value(0).value<QDBusVariant>().variant().toStringList();
        const bool keepsApi = std::any_of(current.begin(), current.end(), selectsEtcdApi);
        QStringList changes = assignments;
        changes.removeIf([&](const QString &assignment) {
            return current.contains(assignment) || (keepsApi && selectsEtcdApi(assignment));
        });
        if (!changes.isEmpty())
            client.manager(QStringLiteral("SetEnvironment"), {changes}, succeeded<QVariantList>);
    };
    client.managerProperty(QStringLiteral("Environment"), update);
}

} // namespace qd::systemd
