// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/impersonation.h"

#include "shared/formats/kube/labels.h"

namespace qd::kube::server {

Result<std::optional<Impersonation>>
parseImpersonation(const std::vector<std::pair<QByteArray, QByteArray>> &headers)
{
    const QString verb = QStringLiteral("impersonate");
    const QString authentication = QStringLiteral("authentication.k8s.io");
    User given{.name = {}};
    QList<rbac::Action> required;
    for (const auto &[header, bytes] : headers) {
        const QByteArray name = header.toLower();
        if (!name.startsWith("impersonate-"))
            continue;
        const QString value = QString::fromUtf8(bytes);
        if (name == "impersonate-user") {
            given.name = value;
        } else if (name == "impersonate-group") {
            given.groups.append(value);
            required.append({verb, {}, "groups", value});
        } else if (name == "impersonate-uid") {
            given.uid = value;
            required.append({verb, authentication, "uids", value});
        } else if (constexpr QByteArrayView extra = "impersonate-extra-"; name.startsWith(extra)) {
            const QString key =
                QString::fromUtf8(QByteArray::fromPercentEncoding(name.mid(extra.size())));
            given.extra[key].append(value);
            required.append({verb, authentication, "userextras/" + key, value});
        }
    }
    if (given.name.isEmpty() && required.isEmpty())
        return std::nullopt;
    if (given.name.isEmpty())
        return fail(badRequestError("impersonation needs the header Impersonate-User"));
    if (required.size() > kMaxImpersonationHeaders)
        return fail(badRequestError("too many impersonation headers"));

    const QStringList parts = given.name.split(u':');
    if (given.name.startsWith(rbac::kAccountPrefix) && parts.size() == 4 && isDnsLabel(parts[2]) &&
        isDnsSubdomain(parts[3])) {
        required.prepend({verb, {}, "serviceaccounts", parts[3], parts[2]});
        if (given.groups.isEmpty())
            given.groups = {"system:serviceaccounts", "system:serviceaccounts:" + parts[2]};
    } else {
        required.prepend({verb, {}, "users", given.name});
    }
    given.privilege = namedUser(given.name, given.groups).privilege;
    if (!given.groups.contains(u"system:unauthenticated"))
        given.groups.append(
            given.name == User().name ? "system:unauthenticated" : "system:authenticated");
    given.groups.removeDuplicates();
    return Impersonation{given, required};
}

} // namespace qd::kube::server
