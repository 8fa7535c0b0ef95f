// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/private_files.h"

#include <QFile>
#include <QFileInfo>
#include <QRegularExpression>
#include <QStringList>
#include <algorithm>
#include <sys/stat.h>

namespace qd::fleet {

namespace {

bool hasModeBit(const QString &path, mode_t bit)
{
    struct stat status = {};
    return ::stat(QFile::encodeName(path).constData(), &status) == 0 && (status.st_mode & bit) != 0;
}

bool areParentsSearchable(const QString &path)
{
    for (qsizetype end = path.lastIndexOf(u'/'); end > 0; end = path.lastIndexOf(u'/', end - 1)) {
        if (!hasModeBit(path.left(end), S_IXOTH))
            return false;
    }
    return true;
}

/// An allowlist, so that a property added by a later unit engine is hidden by default.
bool isRuntimeProperty(const QString &name)
{
    static const QRegularExpression names(QStringLiteral(
        "^(Id|Names|Description|FragmentPath|DropInPaths|Transient|NeedDaemonReload|"
        "(Load|Active|Sub|UnitFile)State|UnitFilePreset|(Condition|Assert)?Result|InvocationID|"
        "(Main|Control)PID|ExecMain\\w+|NRestarts|ControlGroup|Slice|Job|Triggers|TriggeredBy|"
        "(Memory|Tasks)Current|CPUUsageNSec|\\w+Timestamp(Monotonic)?|NextElapse\\w+|"
        "LastTrigger\\w+|NAccepted|NConnections)$"));
    return names.match(name).hasMatch();
}

} // namespace

bool isWorldReadable(const QString &path)
{
    return hasModeBit(path, S_IROTH) && areParentsSearchable(path) &&
           areParentsSearchable(QFileInfo(path).canonicalFilePath());
}

QMap<QString, QString> propertiesForViewer(QMap<QString, QString> properties)
{
    properties.remove(QStringLiteral("SetCredential"));
    properties.remove(QStringLiteral("SetCredentialEncrypted"));
    // A path with a space in it splits into paths that do not exist, and so counts as private.
    QStringList paths = properties.value(QStringLiteral("DropInPaths")).split(u' ');
    paths.prepend(properties.value(QStringLiteral("FragmentPath")));
    paths.removeAll(QString());
    const auto hidden = std::find_if_not(paths.cbegin(), paths.cend(), isWorldReadable);
    if (hidden == paths.cend())
        return properties;
    properties.removeIf([](const auto &property) { return !isRuntimeProperty(property.key()); });
    properties.insert(
        QStringLiteral("Redacted"),
        QStringLiteral("Settings need the role operator: %1 is not world-readable").arg(*hidden));
    return properties;
}

} // namespace qd::fleet
