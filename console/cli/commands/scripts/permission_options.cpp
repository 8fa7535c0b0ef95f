// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/scripts/script_options.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"

#include <QFileInfo>

namespace qd::cli {
namespace {

QStringList commaSeparated(const Values &values, const QString &option)
{
    return values.has(option) ? values.all(option).join(u',').split(u',') : QStringList();
}

Result<QStringList> absolutePaths(const Values &values, const QString &option)
{
    QStringList paths;
    for (const QString &path : values.all(option)) {
        QD_TRY(require(!path.isEmpty(), QStringLiteral("--%1 cannot be empty").arg(option)));
        paths.append(QFileInfo(path).absoluteFilePath());
    }
    return paths;
}

} // namespace

QList<Option> permissionOptions()
{
    return {
        {"allow-net", "HOST", "allow fetch from HOST or HOST:PORT (repeatable)"},
        {"allow-read", "DIR", "allow reading the files in DIR (repeatable)"},
        {"allow-write", "DIR", "allow writing the files in DIR (repeatable)"},
        {"allow-env", "NAME", "allow reading the environment variable NAME (repeatable)"}};
}

Result<scripting::Permissions> permissionsOf(const Values &values)
{
    const QStringList hosts = commaSeparated(values, QStringLiteral("allow-net"));
    for (const QString &host : hosts) {
        QD_TRY(require(
            parseHostPort(host, 443).has_value() && !host.contains(u'*'),
            QStringLiteral("Invalid --allow-net \"%1\"; expected HOST or HOST:PORT").arg(host)));
    }
    const QStringList names = commaSeparated(values, QStringLiteral("allow-env"));
    for (const QString &name : names) {
        QD_TRY(require(
            !name.isEmpty() && !name.contains(u'='),
            QStringLiteral("Invalid --allow-env; expected the name of a variable")));
    }
    QD_TRY_ASSIGN(readable, absolutePaths(values, QStringLiteral("allow-read")));
    QD_TRY_ASSIGN(writable, absolutePaths(values, QStringLiteral("allow-write")));
    return scripting::Permissions{hosts, *readable, *writable, names};
}

} // namespace qd::cli
