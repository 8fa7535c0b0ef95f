// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/users.h"

#include "agent/containers/service/syntax.h"

#include <algorithm>
#include <limits>
#include <optional>

namespace qd::nativeruntime {
namespace {

using AccountFields = QList<QByteArray>;

bool isDigits(const QByteArray &text)
{
    return !text.isEmpty() &&
           std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

/// runc accepts IDs up to 2^31 - 1.
std::optional<qint64> parseAccountId(const QByteArray &text)
{
    bool isValid = false;
    const qint64 id = text.toLongLong(&isValid);
    if (!isDigits(text) || !isValid || id > std::numeric_limits<qint32>::max())
        return std::nullopt;
    return id;
}

/// The entries of a passwd or group file. Both have the name first and the ID third. A line with
/// an invalid ID is skipped, so that it cannot stand for root.
QList<AccountFields> accountEntries(const QByteArray &file)
{
    QList<AccountFields> entries;
    for (const QByteArray &line : file.split('\n')) {
        const AccountFields fields = line.trimmed().split(':');
        if (!fields.first().startsWith('#') && parseAccountId(fields.value(2)))
            entries.append(fields);
    }
    return entries;
}

struct Account {
    qint64 id = 0;
    AccountFields fields; ///< empty for an ID that is not listed
};

Result<Account> findAccount(
    const QString &word, const QList<AccountFields> &entries, const QString &what,
    const QString &file)
{
    const QByteArray name = word.toUtf8();
    const auto id = parseAccountId(name);
    if (isDigits(name) && !id)
        return containers::invalidValue(what, word, QStringLiteral("the ID is out of range"));
    for (const AccountFields &fields : entries) {
        const qint64 listedId = fields.at(2).toLongLong();
        if (id ? listedId == *id : fields.first() == name)
            return Account{listedId, fields};
    }
    if (id)
        return Account{*id, {}};
    return containers::invalidValue(
        what, word, QStringLiteral("it is not in the container's %1").arg(file));
}

} // namespace

Result<Credentials>
resolveUser(const QString &spec, const QByteArray &passwd, const QByteArray &group)
{
    const QString userName = spec.section(u':', 0, 0);
    const QString groupName = spec.section(u':', 1);
    QList<AccountFields> users = accountEntries(passwd);
    users.removeIf([](const AccountFields &fields) { return !parseAccountId(fields.value(3)); });
    const auto user = findAccount(
        userName.isEmpty() ? QStringLiteral("0") : userName, users, QStringLiteral("user"),
        QStringLiteral("/etc/passwd"));
    QD_TRY(user);
    Credentials out{
        user->id, user->fields.value(3).toLongLong(), {}, QString::fromUtf8(user->fields.value(5))};
    if (out.home.isEmpty())
        out.home = QStringLiteral("/");
    const QList<AccountFields> groups = accountEntries(group);
    if (!groupName.isEmpty()) {
        const auto found =
            findAccount(groupName, groups, QStringLiteral("group"), QStringLiteral("/etc/group"));
        QD_TRY(found);
        out.gid = found->id;
    }
    // Listing the primary group too stops a setgid program from dropping it (CVE-2022-36109).
    out.groups.append(out.gid);
    const QByteArray name = user->fields.value(0);
    if (!groupName.isEmpty() || name.isEmpty())
        return out;
    for (const AccountFields &fields : groups) {
        const qint64 gid = fields.at(2).toLongLong();
        if (fields.value(3).split(',').contains(name) && !out.groups.contains(gid))
            out.groups.append(gid);
        if (out.groups.size() > kMaxGroups)
            return containers::invalidValue(
                QStringLiteral("user"), spec,
                QStringLiteral("it is in more than %1 groups").arg(kMaxGroups));
    }
    return out;
}

} // namespace qd::nativeruntime
